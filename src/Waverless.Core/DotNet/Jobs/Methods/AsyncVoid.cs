using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Waverless.Jobs.Methods;

/// <summary>Finds methods that return at their first <c>await</c>, without a task. Thread-safe.</summary>
internal static class AsyncVoid
{
    private static readonly ConcurrentDictionary<
        (Type Class, Delegate Binder),
        MethodInfo?
    > Known = [];

    public static bool Is(MethodInfo method) =>
        method.ReturnType == typeof(void) && method.IsDefined(typeof(AsyncStateMachineAttribute));

    /// <summary>Returns an instance's implementation of a method if it is such a method. Else null.</summary>
    /// <remarks>A native program has only the check of the compiler.</remarks>
    public static MethodInfo? Find<T>(T instance, Func<T, Delegate> bind)
        where T : class =>
        RuntimeFeature.IsDynamicCodeSupported
            ? Known.GetOrAdd(
                (instance.GetType(), bind),
                static (_, call) =>
                    call.bind(call.instance).Method is var method && Is(method) ? method : null,
                (instance, bind)
            )
            : null;
}
