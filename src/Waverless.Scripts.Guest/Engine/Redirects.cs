using System.Globalization;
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

        Replace(Mono.CoreType("System.Globalization.CultureData"), "JSInitLocaleInfo", SkipNames);
        foreach (var name in (string[])["get_EnglishName", "get_NativeName", "get_DisplayName"])
        {
            Replace(typeof(CultureInfo), name, GetName);
            Replace(typeof(RegionInfo), name, GetName);
        }
    }

    /// <summary>
    /// Replaces a method with a static method, whose first parameter receives the instance.
    /// </summary>
    public static void Replace(Type type, string name, Delegate replacement)
    {
        var count = replacement.Method.GetParameters().Length;
        var method = type.GetMember(name, Mono.Declared)
            .Cast<MethodBase>()
            .Single(one => one.GetParameters().Length + (one.IsStatic ? 0 : 1) == count);
        MonoMethod.Of(method).Redirect(MonoMethod.Of(replacement.Method));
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

    private static void SkipNames(object culture) { }

    private static string GetName(object culture) =>
        throw new PlatformNotSupportedException(
            "The sandbox has no display names of languages and countries. Use the Name property."
        );
}
