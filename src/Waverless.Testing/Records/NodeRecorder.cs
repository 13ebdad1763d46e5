using System.Buffers;
using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Debouncing;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Testing.Records;

/// <summary>Records the invocations and messages of a node. Thread-safe.</summary>
internal sealed class NodeRecorder : IInvocationObserver
{
    private readonly Lock _lock = new();
    private readonly List<TestInvocation> _completed = [];
    private readonly List<TestInvocation> _failed = [];
    private readonly List<TestMessage> _messages = [];
    private readonly ConcurrentDictionary<ulong, FunctionAddress> _running = new();

    public FunctionThreads Threads { get; } = new();

    /// <summary>Clock of the node.</summary>
    public required Func<DateTimeOffset> Now { get; init; }

    public required FunctionJson Json { get; init; }

    /// <summary>Failures that the test has planned.</summary>
    public TestFaults Faults { get; } = new();

    /// <summary>Functions that are running. Contains one entry per invocation.</summary>
    public IReadOnlyCollection<FunctionAddress> Running => [.. _running.Values];

    public InvocationLog Completed => Copy(_completed);

    public InvocationLog Failed => Copy(_failed);

    public IReadOnlyList<TestMessage> Messages
    {
        get
        {
            lock (_lock)
            {
                return [.. _messages];
            }
        }
    }

    public InvocationFault FaultOf(Invocation call) => Faults.FaultOf(call);

    public void Began(Invocation call)
    {
        Threads.Enter();
        _running[call.Id] = call.Address;
    }

    public void Ended(in InvocationEnd end)
    {
        _running.TryRemove(end.Call.Id, out _);
        if (end.IsConflict)
        {
            return;
        }

        var now = Now();
        if (end.Call.Batch is not { } batch)
        {
            Add(Describe(end.Call, end.Result, now));
            return;
        }

        for (var index = 0; index < batch.Pending.Count; index++)
        {
            Add(Describe(end.Call, end.Result, now, batch, index));
        }
    }

    public void Committed(FunctionAddress function, PendingEvent pending)
    {
        var record = pending.Record;
        var isArrival = pending.Position.DueMs == HeldEvent.ArrivalMs;
        if (
            record.Kind != EventKind.Message
            || record.Attempt > 0
            || (HeldEvent.IsDebounced(record) && !isArrival)
            || pending.State == EventState.Due
        )
        {
            return;
        }

        var sent = DateTimeOffset.FromUnixTimeMilliseconds(record.CreatedMs);
        var message = new TestMessage
        {
            Function = function,
            Payload = record.Body.ToArray(),
            Sent = sent,
            Json = Json,
            Due = DateTimeOffset.FromUnixTimeMilliseconds(
                isArrival ? new HeldEvent(pending.Position, record).DueMs : pending.SinceMs
            ),
        };
        lock (_lock)
        {
            _messages.Add(message);
        }
    }

    /// <summary>Removes all records.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _completed.Clear();
            _failed.Clear();
            _messages.Clear();
        }
    }

    private TestInvocation Describe(Invocation call, InvocationResult result, DateTimeOffset now) =>
        new()
        {
            Function = call.Address,
            Trigger = call.Trigger,
            Payload = RequestInput.PayloadOf(call).Bytes.ToArray(),
            Result = result with { Body = result.Body.ToArray() },
            Time = now,
            Json = Json,
            Attempt = call.Attempt,
        };

    private TestInvocation Describe(
        Invocation call,
        InvocationResult result,
        DateTimeOffset now,
        EventBatch batch,
        int index
    )
    {
        var record = batch.Pending[index].Record;
        var payload = record.Kind.IsKeyChange() ? record.LocalKey : record.Body;
        var hasFailed = result.IsCompleted && !batch.Succeeded(index);
        var failure =
            batch.FailureAt(index)
            ?? InvocationResult.Fail(
                InvocationStatus.Failed,
                "An earlier event with the same key failed."
            );
        return Describe(call, result, now) with
        {
            Payload = payload.ToArray(),
            Result = hasFailed ? failure : result,
            Attempt = record.Attempt + 1,
        };
    }

    private void Add(TestInvocation invocation)
    {
        if (invocation.Result.Status == InvocationStatus.Throttled)
        {
            return;
        }

        lock (_lock)
        {
            (invocation.Result.IsCompleted ? _completed : _failed).Add(invocation);
        }
    }

    private InvocationLog Copy(List<TestInvocation> invocations)
    {
        lock (_lock)
        {
            return new InvocationLog([.. invocations]);
        }
    }
}
