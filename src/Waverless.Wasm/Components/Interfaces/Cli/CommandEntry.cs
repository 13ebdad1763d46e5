using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Wasm.Components.Async;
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

    internal static void Begin(GuestContext guest) => guest.States.Get<Running>();

    internal override int Rank(TriggerKind trigger) => 1;

    internal override AppTraits AddTraits(
        AppTraits traits,
        IReadOnlyList<FunctionManifest> functions
    ) => traits with { ReadsRequests = true };

    internal override InvocationResult? Run(GuestContext guest, IComponentExport export)
    {
        Begin(guest);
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

/// <summary>Runs the export <c>wasi:cli/run</c> of WASI 0.3, like <see cref="CommandEntry"/>.</summary>
internal sealed class AsyncCommandEntry() : AsyncEntry("run", "async () -> result")
{
    private static readonly CommandEntry Command = new();

    internal override int Rank(TriggerKind trigger) => Command.Rank(trigger);

    internal override AppTraits AddTraits(
        AppTraits traits,
        IReadOnlyList<FunctionManifest> functions
    ) => Command.AddTraits(traits, functions);

    internal override async HostTask<InvocationResult> RunAsync(
        GuestContext guest,
        AsyncExport export
    )
    {
        CommandEntry.Begin(guest);
        if (!(await export.CallAsync()).IsOk)
        {
            throw WasiFunctions.Exit(guest, 1);
        }

        // The guest can still write after it has returned its result.
        await EventLoop.Current.WhenIdle();
        while (GuestResponse.Of(guest).Drain() is { } part)
        {
            await Task.WhenAny(part);
        }

        return GuestResponse.Complete(guest);
    }
}
