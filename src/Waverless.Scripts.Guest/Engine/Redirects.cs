using System.Reflection;

namespace Waverless.Scripts.Engine;

/// <summary>Replaces methods of .NET that need a browser, or that would wait forever on one thread.</summary>
internal static class Redirects
{
    private const string Blocking =
        "A script cannot block, because it has only one thread. Use await instead of Result, Wait or Sleep.";

    public static void Install()
    {
        var monitor = Mono.CoreType("System.Threading.LowLevelMonitor");
        Replace(monitor, "WaitCore", WaitForever);
        Replace(monitor, "WaitCore", WaitForSignal);
        Replace(typeof(Monitor), "ObjWait", WaitForPulse);
        Replace(typeof(Thread), "ThrowIfNoThreadStart", StartThread);
        Replace(typeof(Environment), nameof(Environment.FailFast), FailFast);
        Replace(typeof(Environment), nameof(Environment.FailFast), FailFastWithCause);

        Replace(typeof(HttpClientHandler), "SendAsync", SendAsync);
    }

    /// <summary>
    /// Replaces a method with a static method, whose first parameter receives the instance.
    /// </summary>
    public static void Replace(Type type, string name, Delegate replacement) =>
        Find(type, name, replacement.Method).Redirect(MonoMethod.Of(replacement.Method));

    /// <summary>
    /// Replaces a method without exception handlers, and moves its code to a placeholder with the
    /// parameters of the replacement.
    /// </summary>
    public static void Wrap(Type type, string name, Delegate replacement, Delegate placeholder)
    {
        MonoMethod.Of(placeholder.Method).Redirect(Find(type, name, replacement.Method));
        Replace(type, name, replacement);
    }

    private static MonoMethod Find(Type type, string name, MethodInfo replacement)
    {
        var parameters = replacement.GetParameters();
        var methods = type.GetMember(name, Mono.Declared)
            .Cast<MethodBase>()
            .Where(one => one.GetParameters().Length + (one.IsStatic ? 0 : 1) == parameters.Length)
            .ToList();
        return MonoMethod.Of(
            methods.Single(one =>
                methods.Count == 1
                || one.GetParameters()[^1].ParameterType == parameters[^1].ParameterType
            )
        );
    }

    private static void WaitForever(nint monitor) =>
        throw new PlatformNotSupportedException(Blocking);

    private static bool WaitForSignal(nint monitor, int timeout) =>
        timeout == 0 ? false : throw new PlatformNotSupportedException(Blocking);

    private static bool WaitForPulse(int timeout, object monitor) => WaitForSignal(0, timeout);

    private static void StartThread() =>
        throw new PlatformNotSupportedException("A script cannot start threads. Use Task.Run.");

    private static void FailFast(string? message) =>
        FunctionCall.Fail(
            FailureKind.Exception,
            $"The script called Environment.FailFast: {message}"
        );

    private static void FailFastWithCause(string? message, Exception? cause) =>
        FailFast($"{message} {cause?.Message}");

    private static Task<HttpResponseMessage> SendAsync(
        HttpClientHandler handler,
        HttpRequestMessage request,
        CancellationToken ct
    ) =>
        new HttpMessageInvoker(
            new ScriptHttpHandler { AllowAutoRedirect = handler.AllowAutoRedirect }
        ).SendAsync(request, ct);
}
