using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Takes a workflow from the cache for one turn, and puts back what later turns can use.</summary>
internal sealed class TurnMemory(TurnContext turn, WorkflowCache cache)
{
    private WorkflowJournal? _journal;
    private CachedWorkflow? _next;
    private bool _hadEnded;

    private KeptScopes Scopes => turn.Host.Catalog.Plugins.Find<KeptScopes>()!;

    /// <summary>Loads the history. The workflow is null if its code must be replayed.</summary>
    public async ValueTask<(WorkflowJournal, LoadedWorkflow?)> LoadAsync(
        Workflow? status,
        RecordReader store
    )
    {
        var cached = Take();
        if (cached is not null && !await cached.Records.AreStoredAsync(store, turn.StoppingToken))
        {
            cached = null;
        }

        var records = cached?.Records ?? new WorkflowRecords(turn.Address.Function, turn.Id);
        var history = cached?.History ?? await records.LoadAsync(store, turn.StoppingToken);
        _hadEnded = status is { HasEnded: true };
        _journal = new(turn, status ?? TurnInputs.NewStatus(turn), records, history)
        {
            KnownLookup = cached?.Lookup,
            AwaitsRecheck =
                cached is { AwaitsRecheck: true } && status?.State == WorkflowState.NeedsAttention,

            // Stores the workflow's status before the first step starts, so that callers can find the
            // workflow while that step runs.
            MustSave = status is null,
            IsStatusOutdated = status is null,
        };
        return (_journal, cached?.Code);
    }

    /// <summary>Ends the turn, and selects what stays in memory.</summary>
    /// <param name="loaded">The workflow, if its code can continue. Otherwise null.</param>
    public async ValueTask<InvocationResult> CommitAsync(LoadedWorkflow? loaded)
    {
        var journal = _journal!;
        var result = await journal.CommitAsync();
        var (records, history) = (journal.Records, journal.History);
        if (
            !result.IsCompleted
            || records.ReceivedCount != history.Count
            || (journal.Status.HasEnded && !_hadEnded)
            || !cache.Accepts(history.Count + records.Waiting.Count)
        )
        {
            return result;
        }

        var next = new CachedWorkflow(turn.Address, turn.Cause, records, history)
        {
            AwaitsRecheck = journal.AwaitsRecheck,
        };

        // Without its code, a history still serves the turns that only store a late result or an event.
        _next = WithCode(next, loaded) ?? (journal.IsTruncated ? null : next);
        return result;
    }

    /// <summary>Called when the turn no longer uses the history.</summary>
    public void Return()
    {
        if (_next is { } next)
        {
            var bytesMax = turn.Host.Behaviors.ScopedWorkflows
                ? WorkflowCache.ScopedBytesMax
                : WorkflowCache.BytesMax;
            next.Code?.Context.Turn = null;
            cache.Put(turn.Id, next with { Lookup = _journal!.KnownLookup }, bytesMax);
        }
    }

    private CachedWorkflow? Take()
    {
        var cached = cache.Take(turn.Id);

        // A message is repeated if its commit has failed, so the code can be ahead of the store.
        if (
            cached?.Function != turn.Address
            || cached.Cause == turn.Cause
            || turn.Input.Kind == WorkflowInputKind.Rewind
            || (cached.Services is { Scope: var kept } && !Scopes.TryTake(kept))
        )
        {
            cached?.Release();
            return null;
        }

        if (cached.Services is { Scope: var scope })
        {
            turn.AdoptScope(cached.Code!.Run, scope);
        }

        return cached;
    }

    private CachedWorkflow? WithCode(CachedWorkflow next, LoadedWorkflow? loaded)
    {
        if (
            loaded is not { Run: { HasEnded: false, BlockedReason: null }, Records.Waiting: [] }
            || _journal!.Status.HasEnded
        )
        {
            return null;
        }

        if (!turn.UsesScope)
        {
            return next with { Code = loaded };
        }

        // Before level 1.3, each turn has new scoped services, which the code gets in a replay.
        return _journal.IsScoped && turn.TryPassScope(loaded.Run, Scopes) is { } scope
            ? next with
            {
                Code = loaded,
                Services = (Scopes, scope),
            }
            : null;
    }
}
