using Waverless.Wasm.Instances;
using Waverless.Wasm.Modules;
using Waverless.Wasm.Native;
using Waverless.Wasm.Snapshots;

namespace Waverless.Wasm.Host;

/// <summary>A host function that guests can import.</summary>
internal sealed record HostFunction(
    string Module,
    string Name,
    FunctionSignature Signature,
    HostCall Call
)
{
    /// <summary>
    /// Whether the guest stops when the function returns. An exception takes longer than many commands.
    /// </summary>
    internal bool EndsGuest { get; init; }

    /// <summary>
    /// Creates a host function. The signature has the format of
    /// <see cref="FunctionSignature.Parse"/>.
    /// </summary>
    internal static HostFunction Define(
        string module,
        string name,
        string signature,
        HostCall call
    ) => new(module, name, FunctionSignature.Parse(signature), call);

    /// <summary>Returns a trap, or 0 if the guest continues.</summary>
    internal nint Run(GuestContext guest, Span<RawValue> values)
    {
        guest.States.Find<InitializationCalls>()?.Observe(guest, Module + "." + Name, values);
        Call(guest, values);
        return EndsGuest ? HostEntry.NewTrap() : 0;
    }
}

/// <summary>
/// Implementation of a host function. It can throw any exception, which becomes a trap.
/// </summary>
/// <param name="guest">Context of the calling invocation.</param>
/// <param name="values">Arguments. The first element receives the result, if there is one.</param>
internal delegate void HostCall(GuestContext guest, Span<RawValue> values);
