using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Model;

/// <summary>Implements a function. An exception ends the invocation, as in a module's host call.</summary>
internal delegate WitValue WitCall(GuestContext guest, ReadOnlySpan<WitValue> arguments);

/// <summary>Implements a method. The arguments do not include <paramref name="self"/>.</summary>
internal delegate WitValue WitMethod<in T>(
    GuestContext guest,
    T self,
    ReadOnlySpan<WitValue> arguments
);

/// <summary>The type of a function.</summary>
/// <param name="Parameters">The parameters, as a tuple.</param>
/// <param name="Result">Null if the function returns nothing.</param>
internal sealed record WitSignature(WitType Parameters, WitType? Result);

/// <summary>A function of an interface. Its signature is parsed when a component uses the function.</summary>
internal sealed class WitFunction(WitInterface owner, string name, string text, WitCall? call)
{
    private WitSignature? _signature;

    internal string Name => name;

    /// <summary>The signature as it was declared.</summary>
    internal string Text => text;

    internal WitSignature Signature => _signature ??= new WitParser(owner, text).ReadSignature();

    /// <summary>Null if the guest implements the function.</summary>
    internal WitCall? Call => call;

    public override string ToString() => $"{owner.Name}#{name}";
}
