using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Transactions;

namespace Waverless.Compatibility;

/// <summary>
/// Without <c>StrictBatches</c>: the reads of a .NET function show which events it has processed. Events
/// share their SQL, and those of a loop also share their calls and key events.
/// </summary>
internal sealed class InferredBatches(TrapWarnings traps) : IRunInterceptor, IBatchRules
{
    public bool AppliesTo(DeployedFunction function) => function.App.Loaded is ManagedApp;

    public bool Isolates(EventBatch batch) => batch.Only is not null;

    public ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct)
    {
        if (rest.Run is not { Call: { Batch: not null } call, Function.App.Loaded: ManagedApp app })
        {
            return rest.InvokeAsync(ct);
        }

        var calls = new ManagedBatch(rest, mustCommit: static _ => false, ct);
        return app.FunctionOf(call).TakesOneEvent
            ? calls.RunEachAsync()
            : RunObservedAsync(calls, call);
    }

    private async ValueTask<InvocationResult> RunObservedAsync(ManagedBatch calls, Invocation call)
    {
        var batch = call.Batch!;
        var reads = batch.Reads = new(batch.Events.Count);
        var result = await calls.RunWholeAsync();
        return !result.IsCompleted || batch.IsSplit
            ? result
            : await RunUnreadAsync(calls, call, reads, result);
    }

    /// <summary>Keeps a function that has read some of its events from completing the others.</summary>
    private async ValueTask<InvocationResult> RunUnreadAsync(
        ManagedBatch calls,
        Invocation call,
        BatchReads reads,
        InvocationResult result
    )
    {
        var batch = call.Batch!;
        var all = Enumerable.Range(0, batch.Events.Count).ToArray();
        var last = Array.FindLastIndex(all, reads.Contains);
        if (last < 0 && all.Length > 1 && !reads.HasListed)
        {
            traps.Report(
                nameof(Behaviors.StrictBatches),
                $"'{call.Address}' has read none of its events, so one call completes its whole batch."
            );
        }

        if (last < 0 || Array.TrueForAll(all, at => reads.Contains(at) || !batch.Succeeded(at)))
        {
            return result;
        }

        if (reads.HasSeenOthers && calls.CanRollBack)
        {
            batch.TrySplit();
            return result;
        }

        if (last > 0)
        {
            return InvocationResult.Fail(
                InvocationStatus.Failed,
                $"'{call.Address}' has read only some events of its batch. Use ForEachAsync."
            );
        }

        calls.KeepFirstUnlessShared();
        return await calls.RunRestAsync(result);
    }
}
