using Waverless.Compatibility;
using Waverless.Events;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Runtime.Middleware;

namespace Waverless.Invocations;

/// <summary>Calls a .NET function for a whole batch, or for each event in a shared transaction.</summary>
/// <param name="rest">Runs the middleware and the function, with a new context, scope and save.</param>
/// <param name="ct">Cancels the run.</param>
internal sealed class ManagedBatch(RunChain rest, CancellationToken ct)
{
    private readonly EventBatch _batch = rest.Run.Call.Batch!;

    private bool CanRollBack => rest.Run.IsAtomic && !_batch.HasCalled;

    // A commit passes on one partition key and one priority.
    private bool CanShareCommit =>
        CanRollBack
        && _batch.Pending.All(one =>
            one.Record.PartitionKey == _batch.Pending[0].Record.PartitionKey
            && one.Position.Priority == _batch.Pending[0].Position.Priority
        );

    // Settings, roles and deferred constraints end only with their SQL transaction.
    private bool MustCommitSql => rest.Run.Behaviors.StrictBatches && rest.Host.Joined is not null;

    public async ValueTask<InvocationResult> RunAsync(ManagedFunction function)
    {
        var isStrict = rest.Run.Behaviors.StrictBatches;
        if (function.TakesOneEvent || (isStrict && !function.TakesEventList))
        {
            if (!CanShareCommit)
            {
                _batch.KeepFirst();
            }

            _batch.BeginOnly(0);
            return await RunRestAsync(await rest.InvokeAsync(ct));
        }

        var reads = _batch.Reads = isStrict ? null : new(_batch.Events.Count);
        var result = await rest.InvokeAsync(ct);
        if (_batch.HasSaved && result.HttpStatus >= 400)
        {
            // An error status abandons the changes that the function has not saved itself.
            _batch.TrySplit();
        }

        return reads is null || !result.IsCompleted || _batch.IsSplit
            ? result
            : await RunUnreadAsync(reads, result);
    }

    /// <summary>Keeps a function that has read some of its events from completing the others.</summary>
    private async ValueTask<InvocationResult> RunUnreadAsync(
        BatchReads reads,
        InvocationResult result
    )
    {
        var all = Enumerable.Range(0, _batch.Events.Count).ToArray();
        var last = Array.FindLastIndex(all, reads.Contains);
        if (last < 0 && all.Length > 1 && !reads.HasListed)
        {
            rest.Run.Behaviors.Traps.Report(
                nameof(Behaviors.StrictBatches),
                $"'{rest.Run.Call.Address}' has read none of its events, so one call completes its whole batch."
            );
        }

        if (last < 0 || Array.TrueForAll(all, at => reads.Contains(at) || !_batch.Succeeded(at)))
        {
            return result;
        }

        if (reads.HasSeenOthers && CanRollBack)
        {
            _batch.TrySplit();
            return result;
        }

        if (last > 0)
        {
            return InvocationResult.Fail(
                InvocationStatus.Failed,
                $"'{rest.Run.Call.Address}' has read only some events of its batch. Use ForEachAsync."
            );
        }

        if (!CanShareCommit)
        {
            _batch.KeepFirst();
        }

        return await RunRestAsync(result);
    }

    /// <summary>Continues after the first event. A failed result rolls all events back.</summary>
    private async ValueTask<InvocationResult> RunRestAsync(InvocationResult result)
    {
        if (MustCommitSql)
        {
            _batch.KeepFirst();
        }

        List<InvocationMiddleware>? earlier = null;
        for (var index = 0; _batch.Events.Count > 1; )
        {
            // A named limit pauses all events. Otherwise, only this event waits.
            if (result.Throttle is not null && rest.Run.Call.Permit is null)
            {
                _batch.Fail(_batch.Events[index], result);
                result = InvocationResult.Completed();
            }

            if (
                _batch.HasFailed
                && (rest.Host.Joined is not null || rest.Host.Middleware is { HasCallbacks: true })
            )
            {
                // The SQL of one event cannot be undone, and all callbacks get the same outcome.
                _batch.TrySplit();
            }

            if (!result.IsCompleted || _batch.IsSplit || FindNext(index) is not { } next)
            {
                break;
            }

            if (MustCommitSql && _batch.TrySplit())
            {
                break;
            }

            if (rest.Host.Middleware is { } middleware)
            {
                (earlier ??= []).Add(middleware);
                rest.Host.Middleware = null;
            }

            _batch.BeginOnly(index = next);
            result = await rest.InvokeAsync(ct);
        }

        if (earlier is not null)
        {
            ReportTo(earlier);
        }

        return result;
    }

    private int? FindNext(int index)
    {
        while (++index < _batch.Events.Count)
        {
            if (_batch.Succeeded(index))
            {
                return index;
            }
        }

        return null;
    }

    /// <summary>Passes the outcome of the commit on to the middleware of the earlier events.</summary>
    private void ReportTo(List<InvocationMiddleware> earlier) =>
        (rest.Host.Middleware ??= earlier[^1]).AddCallback(async outcome =>
        {
            foreach (var middleware in earlier)
            {
                await middleware.ReportAsync(outcome);
            }
        });
}
