using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.Events;

/// <summary>Holds the events of one invocation and their outcomes. Not thread-safe.</summary>
/// <remarks>
/// The function starts the events in order. Each write belongs to the most recently started event.
/// Writes made before the first event starts belong to all events.
/// </remarks>
internal sealed class EventBatch
{
    /// <summary>
    /// Special event index which indicates that a write belongs to all events of the invocation.
    /// </summary>
    public const int AllEvents = -1;

    private IReadOnlyList<PendingEvent> _pending;
    private FunctionEvent[] _events;
    private readonly Failure?[] _failures;
    private readonly bool[] _isBlocked;
    private readonly bool[] _hasWritten;

    public EventBatch(IReadOnlyList<PendingEvent> pending)
    {
        Taken = _pending = pending;
        _events = new FunctionEvent[pending.Count];
        for (var index = 0; index < _events.Length; index++)
        {
            var item = pending[index];
            _events[index] = new FunctionEvent(item.Record, item.Id, this, index);
        }

        _failures = new Failure?[pending.Count];
        _isBlocked = new bool[pending.Count];
        _hasWritten = new bool[pending.Count];
    }

    public IReadOnlyList<FunctionEvent> Events => _events;

    public IReadOnlyList<PendingEvent> Pending => _pending;

    /// <summary>The events that have left their lane, including those that the run has dropped.</summary>
    public IReadOnlyList<PendingEvent> Taken { get; }

    /// <summary>Whether any event of the window failed.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Whether an event has failed because its payload is invalid.</summary>
    public bool HasBadPayload { get; set; }

    /// <summary>Error of the first event that failed. Null if no event failed.</summary>
    public InvocationResult? FirstFailure =>
        HasFailed ? Array.Find(_failures, reason => reason is not null)?.Result : null;

    /// <summary>Index of the event that was begun last. -1 if none has been begun.</summary>
    public int Current { get; private set; } = AllEvents;

    /// <summary>The event that the function's context describes. Null outside of a loop.</summary>
    public FunctionEvent? Visited { get; set; }

    /// <summary>The event for which a .NET function is called. Null if the call has all events.</summary>
    public FunctionEvent? Only { get; private set; }

    /// <summary>Whether an event has begun, which then needs its own calls and key events.</summary>
    public bool IsInEvent => Current != AllEvents;

    /// <summary>Whether no code of the run sees an event before that event has begun.</summary>
    public bool HidesLaterEvents { get; set; }

    /// <summary>Whether the run must be rolled back, so that each event runs alone.</summary>
    public bool IsSplit { get; private set; }

    /// <summary>Whether a run has called another function, which a rollback does not undo.</summary>
    public bool HasCalled { get; private set; }

    /// <summary>Whether the calls belong to the only event, and are recorded in the store.</summary>
    public bool StoresCalls { get; private set; }

    /// <summary>Called once, when the next event begins. Null for no action.</summary>
    public Action<EventBatch>? BeforeNext { get; set; }

    /// <summary>Replaces the record that the function's code sees of the only event.</summary>
    public void Present(EventRecord record) => _events[0] = new(record, _events[0].Id, this);

    /// <summary>Resets all outcomes before the function runs again.</summary>
    public void Restart()
    {
        Only = null;
        BeforeNext = null;
        EndEvents();
        HasFailed = HidesLaterEvents = false;
        Array.Clear(_failures);
        Array.Clear(_isBlocked);
        Array.Clear(_hasWritten);
    }

    /// <summary>Begins an event. All further writes belong to this event.</summary>
    public void Begin(FunctionEvent item)
    {
        var index = IndexOf(item);
        if (index < Current)
        {
            throw new InvalidOperationException(
                "Events must be started in order, but a later event was already started."
            );
        }

        if (index > Current && BeforeNext is { } prepare)
        {
            BeforeNext = null;
            prepare(this);
        }

        Current = index;
        Visited = item;
    }

    /// <summary>Begins an event, and hides all others from the function and its middleware.</summary>
    public void BeginOnly(int index)
    {
        Only = _events[index];
        HidesLaterEvents = true;
        Begin(_events[index]);
    }

    /// <summary>Ends the last event. Further writes belong to all events of the call again.</summary>
    public void EndEvents()
    {
        Current = Only?.Index ?? AllEvents;
        Visited = Only;
    }

    /// <summary>Drops all events but the first, so that they run alone. They must not have begun.</summary>
    public void KeepFirst()
    {
        _pending = [_pending[0]];
        _events = [_events[0]];
    }

    /// <summary>Splits the batch of an atomic function, unless that would repeat calls.</summary>
    public bool TrySplit() => IsSplit |= _events.Length > 1 && !HasCalled;

    /// <summary>Splits the batch if earlier events may have used up a limit of the transaction.</summary>
    public void OnLimitReached() => _ = Current > 0 && TrySplit();

    /// <summary>Precedes each call by an atomic function. Returns false if the batch is split.</summary>
    /// <remarks>
    /// The called function would not see the writes of earlier events, and would run again after the
    /// failure of a later event.
    /// </remarks>
    public bool TryBeginCall()
    {
        if (!HasCalled && !IsSplit && IsInEvent)
        {
            if (Current == 0 && HidesLaterEvents)
            {
                KeepFirst();
            }

            StoresCalls = !TrySplit();
        }

        HasCalled = true;
        return !IsSplit;
    }

    public void MarkWritten()
    {
        if (Current != AllEvents)
        {
            _hasWritten[Current] = true;
        }
    }

    public void Fail(FunctionEvent item, in InvocationResult failure)
    {
        var index = IndexOf(item);
        if (index != Current && _hasWritten[index])
        {
            throw new InvalidOperationException(
                "The event has written data, and a later event was already started. Report the "
                    + "failure of an event before you start the next one."
            );
        }

        HasFailed = true;
        _failures[index] ??= new Failure(failure);
        for (var later = index + 1; later < _events.Length; later++)
        {
            _isBlocked[later] |= IsSameKey(index, later);
        }
    }

    /// <summary>Ends the current event and all later events, which must run again after a delay.</summary>
    public void RetryRestLater(in InvocationResult throttled)
    {
        var failure = new Failure(throttled);
        HasFailed = true;
        foreach (ref var outcome in _failures.AsSpan(Math.Max(0, Current)))
        {
            outcome ??= failure;
        }
    }

    /// <summary>Returns the outcome for the named limits. One success rules out an outage.</summary>
    public InvocationResult Summarize(in InvocationResult result)
    {
        if (!result.IsCompleted || !HasFailed)
        {
            return result;
        }

        if (Array.Find(_failures, one => one?.Result.Throttle is not null)?.Result is { } throttled)
        {
            return throttled;
        }

        if (Enumerable.Range(0, _events.Length).Any(Succeeded))
        {
            return result;
        }

        return HasBadPayload
            ? new InvocationResult(InvocationStatus.BadPayload)
            : FirstFailure!.Value;
    }

    public string? FailureOf(FunctionEvent item) => _failures[IndexOf(item)]?.Result.Error;

    /// <summary>Returns the failure of an event. Null if the function has not reported one.</summary>
    public InvocationResult? FailureAt(int index) => _failures[index]?.Result;

    /// <summary>Replaces each failure with a copy that contains no sensitive values.</summary>
    public void MaskFailures(Func<InvocationResult, InvocationResult> mask)
    {
        foreach (ref var failure in _failures.AsSpan())
        {
            failure = failure is null ? null : new Failure(mask(failure.Result));
        }
    }

    /// <summary>
    /// Returns true unless the event or an earlier event with the same ordering key has failed.
    /// </summary>
    public bool Succeeded(int index) =>
        index == AllEvents || (_failures[index] is null && !_isBlocked[index]);

    public bool IsSameKey(int one, int other) =>
        _pending[one].IsOrdered && _pending[one].OrderingKey == _pending[other].OrderingKey;

    private int IndexOf(FunctionEvent item) =>
        item.Batch == this
            ? item.Index
            : throw new InvalidOperationException("The event does not belong to this invocation.");

    // A class, so that an event that succeeds needs only a null reference.
    private sealed record Failure(InvocationResult Result);
}
