namespace Waverless.Events;

/// <summary>
/// Counts the events that one call has caused, directly or indirectly. The caller waits until the
/// call and all these events have ended.
/// </summary>
internal sealed class Cascade(CascadeRef root, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly HashSet<EventId> _running = [];

    // Events whose end was reported before their creation. Always empty on a single node.
    private readonly HashSet<EventId> _endedEarly = [];

    // Ids of ended events. An event can run again after a partition move, but must count only once.
    // Two sets limit memory use: when _ended is full, it becomes _endedBefore, and the older ids are
    // dropped.
    private EventIdSet _ended = new();
    private EventIdSet _endedBefore = new();
    private readonly TaskCompletionSource _completion = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly long _began = time.GetTimestamp();
    private bool _rootEnded;
    private long _invocations;
    private long _failures;
    private long _deferred;
    private int _depthMax;

    private bool IsFinished => _rootEnded && _running.Count == 0 && _endedEarly.Count == 0;

    public CascadeRef Root { get; } = root;

    /// <summary>Completes when the cascade has finished or when the caller stops waiting.</summary>
    public Task Completion => _completion.Task;

    /// <summary>Ends the caller's wait before the cascade has finished.</summary>
    public void StopWaiting() => _completion.TrySetResult();

    public void Created(EventId id)
    {
        lock (_lock)
        {
            if (!_endedEarly.Remove(id) && !HasEnded(id))
            {
                _running.Add(id);
            }
        }
    }

    public void Ended(EventId id, int depth, bool failed)
    {
        lock (_lock)
        {
            if (HasEnded(id))
            {
                return;
            }

            if (!_running.Remove(id))
            {
                _endedEarly.Add(id);
            }

            RecordEnded(id);
            _invocations++;
            _failures += failed ? 1 : 0;
            _depthMax = Math.Max(_depthMax, depth);
            FinishIfEmpty();
        }
    }

    public void Dropped(EventId id)
    {
        lock (_lock)
        {
            _running.Remove(id);
            FinishIfEmpty();
        }
    }

    public void Deferred(int count)
    {
        lock (_lock)
        {
            _deferred += count;
        }
    }

    /// <summary>
    /// Records the end of the cascade's root call. Before calling this method, report all events that
    /// the root call has created.
    /// </summary>
    public void RootEnded(bool failed)
    {
        lock (_lock)
        {
            _rootEnded = true;
            _invocations++;
            _failures += failed ? 1 : 0;
            FinishIfEmpty();
        }
    }

    public CascadeReport CreateReport()
    {
        lock (_lock)
        {
            return new CascadeReport(
                Root.Id,
                IsFinished,
                _invocations,
                _failures,
                _depthMax + 1,
                time.GetElapsedTime(_began)
            )
            {
                Deferred = _deferred,
            };
        }
    }

    private bool HasEnded(EventId id) => _ended.Contains(id) || _endedBefore.Contains(id);

    private void RecordEnded(EventId id)
    {
        if (_ended.Count == CascadeLimits.EndedMax / 2)
        {
            (_endedBefore, _ended) = (_ended, new());
        }

        _ended.Add(id);
    }

    private void FinishIfEmpty()
    {
        if (IsFinished)
        {
            _completion.TrySetResult();
        }
    }
}
