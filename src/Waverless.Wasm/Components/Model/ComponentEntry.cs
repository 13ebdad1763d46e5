using System.Diagnostics;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Model;

/// <summary>An exported function of the instance that runs an invocation.</summary>
internal interface IComponentExport
{
    /// <summary>Calls the function. Returns false if the guest trapped, exited or was stopped.</summary>
    /// <param name="arguments">The arguments. Handles must be <c>own</c>.</param>
    /// <param name="result">Valid until the next call, or until the entry has returned.</param>
    bool TryCall(ReadOnlySpan<WitValue> arguments, out WitValue result);
}

/// <summary>Runs invocations through a function that components export. Stateless.</summary>
/// <param name="function">Name of the function in its interface.</param>
/// <param name="signature">Signature of the function.</param>
internal abstract class ComponentEntry(string function, string signature)
{
    internal string Function => function;

    internal string Signature => signature;

    public override string ToString() =>
        $"{function}: {signature.Insert(signature.IndexOf('(', StringComparison.Ordinal), "func")}";

    /// <summary>
    /// Returns how well the entry suits a trigger, or 0 if the entry cannot serve the trigger. The highest
    /// of a component's entries runs: 1 is a last resort, 2 is general, and 3 is made for the trigger.
    /// </summary>
    internal abstract int Rank(TriggerKind trigger);

    /// <summary>Adds the traits that the entry implies.</summary>
    /// <param name="traits">Traits of the app.</param>
    /// <param name="functions">The functions that the entry serves.</param>
    internal virtual AppTraits AddTraits(
        AppTraits traits,
        IReadOnlyList<FunctionManifest> functions
    ) => traits;

    /// <summary>Runs an invocation. An exception fails the invocation, as in a host call.</summary>
    /// <returns>Null after a failed call, to report the trap or exit code as for a module.</returns>
    internal abstract InvocationResult? Run(GuestContext guest, IComponentExport export);
}

/// <summary>Runs invocations through an <c>async</c> function, without a thread while it waits.</summary>
internal abstract class AsyncEntry(string function, string signature)
    : ComponentEntry(function, signature)
{
    /// <summary>Runs an invocation, which ends with the result even if the guest has tasks left.</summary>
    internal abstract HostTask<InvocationResult> RunAsync(GuestContext guest, AsyncExport export);

    /// <summary>Returns the result of a guest that has exited with 0. Null for a module's result.</summary>
    internal virtual InvocationResult? OnExit(GuestContext guest) => null;

    internal sealed override InvocationResult? Run(GuestContext guest, IComponentExport export) =>
        throw new UnreachableException();
}
