using Waverless.Invocations;

namespace Waverless.Events;

/// <summary>Collects the responses of the functions that one write triggers directly. Thread-safe.</summary>
internal sealed class AwaitedWrite(CascadeRef root)
{
    /// <summary>Maximum size of a response that is passed to the writer.</summary>
    public const int ResponseBytesMax = 1 << 20;

    private readonly Lock _lock = new();
    private readonly HashSet<EventId> _ended = [];
    private readonly TaskCompletionSource<InvocationResult> _result = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private InvocationResult _last = InvocationResult.Completed(ReadOnlyMemory<byte>.Empty, null);
    private int _expected = int.MaxValue;

    public CascadeRef Root => root;

    /// <summary>Returns the first failure, or the last response when the write's events have ended.</summary>
    public Task<InvocationResult> WaitAsync(int events)
    {
        lock (_lock)
        {
            _expected = events;
            FinishIfEnded();
        }

        return _result.Task;
    }

    public void Responded(in InvocationResult result)
    {
        lock (_lock)
        {
            _last = result;
            if (!result.IsCompleted)
            {
                _result.TrySetResult(result);
            }
        }
    }

    public void Ended(EventId id, bool failed)
    {
        if (failed)
        {
            Responded(
                InvocationResult.Fail(InvocationStatus.Failed, $"The event {id} is a dead letter.")
            );
        }

        lock (_lock)
        {
            _ended.Add(id);
            FinishIfEnded();
        }
    }

    private void FinishIfEnded()
    {
        if (_ended.Count >= _expected)
        {
            _result.TrySetResult(_last);
        }
    }
}
