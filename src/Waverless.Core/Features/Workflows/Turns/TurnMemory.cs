using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Takes a workflow from the cache for one turn, and puts back what later turns can use.</summary>
internal sealed class TurnMemory(TurnContext turn, WorkflowDefinition definition)
{
    /// <summary>Estimated size from which a turn needs room in the node's memory for histories.</summary>
    private const int CountedBytesMin = 128 << 10;

    /// <summary>Estimated size of the state of cached code and of its services.</summary>
    private const int CodeBytes = 16 << 10;

    private readonly WorkflowCache _cache = turn.Host.Catalog.Plugins.Find<WorkflowCache>()!;
    private TurnShare? _share;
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
        var bytes = SizeOf(records.Bytes + turn.Event.Payload.Length, history.Count);
        if (!TryHold(bytes, wasCached: cached is not null))
        {
            // The turn must not keep its history while it waits.
            records = new(turn.Address.Function, turn.Id);
            history = [];
            await WaitForRoomAsync(bytes);
            history = await records.LoadAsync(store, turn.StoppingToken);
        }

        _hadEnded = status is { HasEnded: true };
        _journal = new(turn, status ?? TurnInputs.NewStatus(turn), records, history)
        {
            KnownLookup = cached?.Lookup,
            AwaitsRecheck =
                status is { State: WorkflowState.NeedsAttention }
                && (status.AwaitsRetry || cached is { AwaitsRecheck: true }),

            // Stores the workflow's status before the first step starts, so that callers can find the
            // workflow while that step runs.
            MustSave = status is null,
            IsStatusOutdated = status is null,
        };
        return (_journal, cached?.Code);
    }

    /// <summary>Counts a history that has grown. Returns false if further steps must wait for room.</summary>
    public bool TryGrow(long storedBytes)
    {
        var bytes = SizeOf(storedBytes, _journal!.History.Count);
        return bytes < (_share?.Bytes ?? 0) + CountedBytesMin || TryHold(bytes, wasCached: false);
    }

    /// <summary>Keeps steps from producing results faster than the store writes them.</summary>
    /// <returns>False if the steps must start in another turn.</returns>
    public async ValueTask<bool> WaitForCommitsAsync()
    {
        var canWait = true;
        while (canWait && _cache.WhenCommitted() is { } committed)
        {
            canWait = await WaitAsync(committed.Task);
            committed.TrySetResult();
            _cache.ResumeNext();
        }

        return canWait;
    }

    /// <summary>Counts the history when the turn has only commits left.</summary>
    public void BeginCommit(long storedBytes)
    {
        if (SizeOf(storedBytes, _journal?.History.Count ?? 0) is >= CountedBytesMin and var bytes)
        {
            _cache.BeginCommit(_share ??= new(_cache, definition), bytes);
        }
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
            || history.Count + records.Waiting.Count < definition.CachedFrom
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
        BeginCommit(_journal?.Records.Bytes ?? 0);
        var run = ((InvocationHost)turn.Function.Host).Run;
        if (_share is { IsCommitting: true } && !run.HasEnded)
        {
            run.Attach<IRunMemory>(_share);

            // A run that has timed out can end at any moment.
            (run.HasEnded ? run.Detach<IRunMemory>() : null)?.Release();
        }
        else
        {
            _share?.Release();
        }

        if (_next is { } next)
        {
            var bytes = CodeBytes + SizeOf(next.Records.Bytes, next.History.Count);
            next.Code?.Context.Turn = null;
            _cache.Put(definition, turn.Id, next with { Lookup = _journal!.KnownLookup }, bytes);
        }
    }

    // Data is in its record and in its item, and the code reads text into twice as many bytes.
    private static long SizeOf(long storedBytes, int items) => (4 * storedBytes) + (256L * items);

    private bool TryHold(long bytes, bool wasCached) =>
        bytes < CountedBytesMin
        || _cache.TryHold(_share ??= new(_cache, definition), bytes, wasCached);

    /// <summary>Waits only in the first quarter of the timeout, which leaves time for steps.</summary>
    private async ValueTask<bool> WaitAsync(Task room)
    {
        var left =
            turn.Call.Deadline.Remaining(turn.Host.Time)
            - (turn.Call.Function.Limits.Timeout * 0.75);
        return left > TimeSpan.Zero
            && await room.EndsWithinAsync(left, turn.Host.Time, turn.StoppingToken);
    }

    private async Task WaitForRoomAsync(long bytes)
    {
        var room = _cache.HoldAsync(_share!, bytes);
        if (!room.IsCompleted && !await WaitAsync(room))
        {
            throw new InvocationRefusedException(
                InvocationStatus.Overloaded,
                $"A workflow of '{turn.Address}' waits, because running workflows use the node's memory for "
                    + "histories. Keep large data in blobs, or give the host more memory."
            );
        }
    }

    private CachedWorkflow? Take()
    {
        _cache.Watch(turn.Host.Rules.Lockouts);
        var cached = _cache.Take(definition, turn.Id);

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

        // In an earlier run, each turn has new scoped services, which the code gets in a replay.
        return _journal.IsScoped && turn.TryPassScope(loaded.Run, Scopes) is { } scope
            ? next with
            {
                Code = loaded,
                Services = (Scopes, scope),
            }
            : null;
    }
}
