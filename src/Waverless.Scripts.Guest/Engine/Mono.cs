using System.Reflection;
using System.Runtime.InteropServices;

namespace Waverless.Scripts.Engine;

/// <summary>Calls internal functions of the pinned version of Mono. Addresses have 32 bits.</summary>
internal static unsafe class Mono
{
    public const BindingFlags Declared =
        BindingFlags.DeclaredOnly
        | BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.Static
        | BindingFlags.Instance;

    private const int ErrorWords = 32;

    public static void SendToHost(int kind, int message) =>
        ((delegate* unmanaged<int, int, void>)(int)MonoFunction.mono_wasm_invoke_js_function)(
            kind,
            message
        );

    /// <summary>Makes stack traces use the symbols of assemblies that are loaded afterwards.</summary>
    public static void EnableSymbols() =>
        ((delegate* unmanaged<void>)(int)MonoFunction.mono_debug_init)();

    public static int Call(MonoFunction function) => ((delegate* unmanaged<int>)(int)function)();

    public static int Call(MonoFunction function, int first) =>
        ((delegate* unmanaged<int, int>)(int)function)(first);

    public static int Call(MonoFunction function, int first, int second) =>
        ((delegate* unmanaged<int, int, int>)(int)function)(first, second);

    public static int Call(MonoFunction function, int first, int second, int third) =>
        ((delegate* unmanaged<int, int, int, int>)(int)function)(first, second, third);

    /// <summary>Calls a function whose last parameter is a <c>MonoError</c>. Returns 0 if it fails.</summary>
    public static int TryCall(MonoFunction function, int first)
    {
        var error = stackalloc int[ErrorWords];
        var result = Call(function, first, (int)error);
        ((delegate* unmanaged<int, void>)(int)MonoFunction.mono_error_cleanup)((int)error);
        return result;
    }

    public static ref int At(int address) => ref *(int*)address;

    public static ReadOnlySpan<byte> Text(int address) =>
        MemoryMarshal.CreateReadOnlySpanFromNullTerminated((byte*)address);

    /// <summary>Reads a field that can be private.</summary>
    public static object? GetField(this object owner, string name) =>
        owner.GetType().GetField(name, Declared)!.GetValue(owner);

    public static void SetField(this object owner, string name, object? value) =>
        owner.GetType().GetField(name, Declared)!.SetValue(owner, value);

    /// <summary>Returns a type of the core library, which can be internal.</summary>
    public static Type CoreType(string name) =>
        typeof(object).Assembly.GetType(name, throwOnError: true)!;
}
