using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Runs the export <c>wasi:cli/run</c> like the <c>_start</c> function of a module.</summary>
internal sealed class CommandEntry() : ComponentEntry("run", "() -> result")
{
    /// <summary>Returns whether the invocation runs a component as a command.</summary>
    internal static bool IsRunning(GuestContext guest) => guest.States.Find<Running>() is not null;

    internal override int Rank(TriggerKind trigger) => 1;

    internal override AppTraits AddTraits(
        AppTraits traits,
        IReadOnlyList<FunctionManifest> functions
    ) => traits with { ReadsRequests = true };

    internal override InvocationResult? Run(GuestContext guest, IComponentExport export)
    {
        _ = guest.States.Get<Running>();
        return !export.TryCall([], out var result) ? null
            : result.IsOk ? GuestResponse.Complete(guest)
            : throw WasiFunctions.Exit(guest, 1);
    }

    /// <summary>Marks an invocation by its presence.</summary>
    private sealed class Running : IGuestState
    {
        public void Clear() { }
    }
}
