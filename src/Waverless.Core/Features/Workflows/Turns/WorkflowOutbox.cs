using Waverless.Apps;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Collects the messages and writes of a workflow for its next commit.</summary>
internal sealed class WorkflowOutbox(FunctionAddress address, PartitionId partition, string id)
{
    // Messages and writes of new steps, by the number of the step.
    private readonly Dictionary<long, KvBatch> _effects = [];

    // Size of the messages and writes in the next commit, in bytes.
    private long _effectBytes;

    public KvBatch Batch { get; } = new();

    /// <summary>Partition key of the start that the turn has received. Null if there is none.</summary>
    public string? StartKey { get; init; }

    /// <summary>Sends a message on to the partition of its workflow.</summary>
    public void Forward(
        PartitionId home,
        WorkflowInput message,
        ReadOnlyMemory<byte> payload,
        long createdMs,
        FunctionAddress? name = null
    ) =>
        Batch.Add(
            new Message(name ?? address, payload, new MessageOptions { OrderingKey = id })
            {
                Home = home,
                Request = message.Encode(),
                IsUndeclared = true,
                IsBound = true,
                PartitionKey = message.IsStart ? StartKey : null,
                ForwardedFromMs = createdMs,
            }
        );

    /// <summary>Keeps the messages and writes of a new step until the step is saved.</summary>
    public void Hold(long step, KvBatch effects) => _effects.Add(step, effects);

    /// <summary>Returns whether the message of a call has not been sent yet.</summary>
    public bool Holds(long step) => _effects.ContainsKey(step);

    public void Discard(long step) => _effects.Remove(step);

    /// <summary>Discards the effects of all unsaved steps, whose numbers can be used again.</summary>
    public void DiscardAll() => _effects.Clear();

    /// <summary>Adds the effects of a history item to the batch. Returns false if it is full.</summary>
    /// <param name="item">The item that is being saved.</param>
    /// <param name="isForced">Whether to add the effects even to a full batch.</param>
    public bool TryRelease(HistoryItem item, bool isForced)
    {
        var effects = item.IsStep ? _effects.GetValueOrDefault(item.Step) : null;
        var bytes = item.Bytes + BytesOf(effects);
        if (!isForced && !HasRoom(effects, bytes))
        {
            return false;
        }

        _effectBytes += bytes;
        if (effects is not null)
        {
            Batch.Append(effects);
            _effects.Remove(item.Step);
        }

        return true;
    }

    /// <summary>Called after the released items have been committed.</summary>
    public void ResetSize() => _effectBytes = 0;

    // If the message that starts the child has not been sent yet, the signal joins the same batch, so
    // that it arrives after the start.
    public void SignalChild(
        HistoryItem call,
        WorkflowInputKind kind,
        ReadOnlyMemory<byte> reason
    ) => _effects.GetValueOrDefault(call.Step, Batch).Add(ToChild(call, new(kind), reason));

    public static Message ToChild(
        HistoryItem call,
        WorkflowInput input,
        ReadOnlyMemory<byte> payload
    ) =>
        new(
            FunctionAddress.Parse(call.Name),
            payload,
            new MessageOptions { OrderingKey = call.Child }
        )
        {
            Request = input.Encode(),
            IsUndeclared = true,
        };

    public void SendSelf(
        WorkflowInput message,
        TimeSpan delay,
        ReadOnlyMemory<byte> payload = default
    ) => Batch.Add(ToSelf(message, delay, payload));

    public Message ToSelf(
        WorkflowInput message,
        TimeSpan delay,
        ReadOnlyMemory<byte> payload = default
    ) =>
        new(
            address,
            payload,
            new MessageOptions
            {
                OrderingKey = id,
                Delay = delay < MessageLimits.DelayMax ? delay : MessageLimits.DelayMax,
            }
        )
        {
            Home = partition,
            Request = message.Encode(),
            LeavesCascade = true,
            IsBound = true,
            PartitionKey = message.IsStart ? StartKey : null,
            IsUndeclared = true,
        };

    public void Reply(
        ReplyAddress parent,
        WorkflowInputKind kind,
        string? type,
        ReadOnlyMemory<byte> payload
    ) =>
        Batch.Add(
            new Message(parent.Workflow, payload, new MessageOptions { OrderingKey = parent.Id })
            {
                Home = parent.Home,
                IsReply = true,
                Request = new WorkflowInput(kind, parent.Step, Type: type).Encode(),
                IsUndeclared = true,
            }
        );

    /// <summary>Creates the message that calls a function or starts a child workflow.</summary>
    public Message MessageOf(
        FunctionAddress target,
        byte[] payload,
        bool isJson,
        long step,
        string? child
    )
    {
        var caller = new ReplyAddress(address, partition.Number, id, step);
        return child is null
            ? new Message(target, payload, MessageOptions.Default)
            {
                Home = target.App == address.App ? partition : null,
                Tag = new JobTag("", Caller: caller),
                IsUndeclared = true,

                // The flag marks a JSON string, so that a string parameter of the called function
                // receives the decoded text without quotation marks.
                Flags =
                    isJson && payload is [(byte)'"', ..] ? EventFlags.JsonRequest : EventFlags.None,
            }
            : new Message(target, payload, new MessageOptions { OrderingKey = child })
            {
                Request = new WorkflowInput(
                    WorkflowInputKind.Start,
                    Type: caller.ToString()
                ).Encode(),
                IsUndeclared = true,
            };
    }

    private static long BytesOf(KvBatch? effects) =>
        effects is null
            ? 0
            : effects.Commit.EncodedBytes
                + effects.Messages.Sum(message => (long)message.Payload.Length);

    private bool HasRoom(KvBatch? effects, long bytes) =>
        Batch.Messages.Count + (effects?.Messages.Count ?? 1) <= WorkflowLimits.MessagesPerCommit
        && Batch.Commit.OperationCount + (effects?.Commit.OperationCount ?? 0)
            <= WorkflowLimits.WritesPerCommit
        && _effectBytes + bytes <= WorkflowLimits.BytesPerCommit;
}
