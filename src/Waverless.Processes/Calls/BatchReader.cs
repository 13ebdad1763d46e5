using Waverless.Kv;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Calls;

/// <summary>Converts the operations of a commit request to a batch.</summary>
internal static class BatchReader
{
    /// <summary>Creates a batch with the operations of a request.</summary>
    /// <exception cref="ArgumentException">An operation is empty, or a name is invalid.</exception>
    public static KvBatch Read(CommitRequest request)
    {
        var batch = new KvBatch();
        foreach (var operation in request.Operations)
        {
            Add(batch, operation);
        }

        return batch;
    }

    private static void Add(KvBatch batch, Operation operation)
    {
        switch (operation.KindCase)
        {
            case Operation.KindOneofCase.Set when operation.Set.LifetimeMs == 0:
                batch.Set(operation.Set.Key.Span, operation.Set.Value.Span);
                break;
            case Operation.KindOneofCase.Set:
                var lifetime = TimeSpan.FromMilliseconds(operation.Set.LifetimeMs);
                batch.Set(new KvKey(operation.Set.Key.Memory), operation.Set.Value.Span, lifetime);
                break;
            case Operation.KindOneofCase.Delete when operation.Delete.Revision == 0:
                batch.Delete(operation.Delete.Key.Span);
                break;
            case Operation.KindOneofCase.Delete:
                var deleted = new KvKey(operation.Delete.Key.Memory);
                batch.DeleteIfRevision(deleted, operation.Delete.Revision);
                break;
            case Operation.KindOneofCase.Require:
                Require(batch, operation.Require);
                break;
            case Operation.KindOneofCase.Enqueue:
                Enqueue(batch, operation.Enqueue);
                break;
            default:
                throw new ArgumentException(
                    "The batch contains an empty operation; expected set, delete, require or "
                        + "enqueue."
                );
        }
    }

    private static void Require(KvBatch batch, Require condition)
    {
        var key = new KvKey(condition.Key.Memory);
        _ = condition.StateCase switch
        {
            Wire.Require.StateOneofCase.Absent => batch.RequireAbsent(key),
            Wire.Require.StateOneofCase.Present => batch.RequirePresent(key),
            Wire.Require.StateOneofCase.Revision => batch.RequireRevision(key, condition.Revision),
            _ => throw new ArgumentException(
                $"The condition on '{key}' is empty; expected absent, present or a revision."
            ),
        };
    }

    private static void Enqueue(KvBatch batch, Enqueue message) =>
        batch.Enqueue(
            message.Function,
            message.Payload.Span,
            new MessageOptions
            {
                Delay = TimeSpan.FromMilliseconds(message.DelayMs),
                NamedPriority = message.Priority switch
                {
                    < 0 => MessagePriority.Low,
                    0 => message.IsNormal ? MessagePriority.Normal : null,
                    > 0 => MessagePriority.High,
                },
                IdempotencyKey = OrNull(message.IdempotencyKey),
                OrderingKey = OrNull(message.OrderingKey),
                Debounce = message.Debounce is { } debounce
                    ? new(
                        debounce.Key,
                        TimeSpan.FromMilliseconds(debounce.QuietMs),
                        TimeSpan.FromMilliseconds(debounce.LongestMs)
                    )
                    : null,
                FairnessKey = OrNull(message.FairnessKey),
            }
        );

    private static string? OrNull(string text) => text.Length == 0 ? null : text;
}
