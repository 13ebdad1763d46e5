using System.Collections.Immutable;
using System.Text;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Original;

/// <summary>
/// Host function that lets a module read a variable by name. WASI commands receive the same variables
/// as environment variables.
/// </summary>
internal static class VariableFunction
{
    internal const string Name = "read_variable";
    private const int Missing = -1;

    internal static ImmutableArray<HostFunction> All { get; } =
    [HostFunction.Define(OriginalFunctions.Module, Name, "iiii:i", Read)];

    /// <summary>
    /// Copies as much of a variable's value as fits into the guest's buffer, and returns the value's
    /// full length in bytes.
    /// </summary>
    private static void Read(GuestContext guest, Span<RawValue> values)
    {
        var memory = guest.Memory;
        var name = Encoding.UTF8.GetString(
            memory.Range(values[0].I32, values[1].I32, Name, "name_ptr")
        );
        var into = memory.Range(values[2].I32, values[3].I32, Name, "buf_ptr");
        if (GuestVariables.Find(guest, name) is not { } text)
        {
            values[0].I32 = Missing;
            return;
        }

        var value = Encoding.UTF8.GetBytes(text);
        value.AsSpan(0, Math.Min(value.Length, into.Length)).CopyTo(into);
        values[0].I32 = value.Length;
    }
}
