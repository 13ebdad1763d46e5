using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime.Middleware;
using Waverless.Sql;

namespace Waverless.Runtime;

/// <summary>Calls a .NET function for each event of a batch, in a shared transaction.</summary>
/// <param name="rest">Runs the middleware and the function, with a new context, scope and save.</param>
/// <param name="ct">Cancels the run.</param>
internal sealed class ManagedBatch(RunChain rest, CancellationToken ct)
{
    private readonly EventBatch _batch = rest.Run.Call.Batch!;

    // Settings, roles and deferred constraints end only with their SQL transaction.
    private bool MustCommit => rest.Host.Joined is not null;

    // A commit passes on one partition key and one priority.
    private bool CanShareCommit =>
        rest.Run.IsAtomic
        && !_batch.HasCalled
        && _batch.Pending.All(one =>
            one.Record.PartitionKey == _batch.Pending[0].Record.PartitionKey
            && one.Position.Priority == _batch.Pending[0].Position.Priority
        );

    /// <summary>Calls the function for each event.</summary>
    public async ValueTask<InvocationResult> RunEachAsync()
    {
        KeepFirstUnlessShared();
        _batch.BeginOnly(0);
        return await RunRestAsync(await rest.InvokeAsync(ct));
    }

    /// <summary>Lets the later events run alone if they cannot share the commit of the first.</summary>
    private void KeepFirstUnlessShared()
    {
        if (!CanShareCommit)
        {
            _batch.KeepFirst();
        }
    }

    /// <summary>Continues after the first event. A failed result rolls all events back.</summary>
    private async ValueTask<InvocationResult> RunRestAsync(InvocationResult result)
    {
        if (MustCommit)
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

            if (
                !result.IsCompleted
                || result.IsErrorResponse
                || _batch.IsSplit
                || FindNext(index) is not { } next
            )
            {
                break;
            }

            if (MustCommit && _batch.TrySplit())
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
