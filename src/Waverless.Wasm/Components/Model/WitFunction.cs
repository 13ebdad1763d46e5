using Waverless.Wasm.Components.Async;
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

/// <summary>Starts an <c>async</c> function. The arguments are valid only until the first wait.</summary>
/// <param name="guest">The invocation.</param>
/// <param name="arguments">The arguments.</param>
/// <param name="ct">Cancelled when the guest cancels the call, or the invocation ends.</param>
internal delegate HostTask<WitValue> WitAsyncCall(
    GuestContext guest,
    ReadOnlySpan<WitValue> arguments,
    CancellationToken ct
);

/// <summary>The type of a function.</summary>
/// <param name="Parameters">The parameters, as a tuple.</param>
/// <param name="Result">Null if the function returns nothing.</param>
internal sealed record WitSignature(WitType Parameters, WitType? Result)
{
    internal bool IsAsync { get; init; }
}

/// <summary>A function of an interface. Its signature is parsed when a component uses the function.</summary>
internal sealed class WitFunction(WitInterface owner, string name, string text, WitCall? call)
{
    private WitSignature? _signature;

    internal string Name => name;

    /// <summary>The signature as it was declared.</summary>
    internal string Text => text;

    internal WitSignature Signature => _signature ??= new WitParser(owner, text).ReadSignature();

    /// <summary>Null if the guest implements the function, or if <see cref="AsyncCall"/> does.</summary>
    internal WitCall? Call => call;

    /// <summary>Null unless the function can return after the guest has continued.</summary>
    internal WitAsyncCall? AsyncCall { get; init; }

    public override string ToString() => $"{owner.Name}#{name}";
}
