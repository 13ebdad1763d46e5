using Google.Protobuf;
using Waverless.Processes.Wire;

namespace Waverless.Functions;

/// <summary>
/// Conditions, writes and messages that are committed together. Either all of them take effect or
/// none. Not thread-safe.
/// </summary>
public sealed class KvBatch
{
    internal CommitRequest Request { get; } = new();

    /// <summary>Number of conditions, writes and messages.</summary>
    public int Count => Request.Operations.Count;

    /// <summary>
    /// Writes a value. If there are several writes to a key, the last one counts.
    /// </summary>
    /// <param name="key">Key to write.</param>
    /// <param name="value">Value to write. Its content type is not stored.</param>
    /// <param name="lifetime">
    /// Time after which the key expires, in whole milliseconds. Null if the key does not expire.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">The lifetime is shorter than 1 ms.</exception>
    public KvBatch Set(KvKey key, Payload value, TimeSpan? lifetime = null)
    {
        var set = new Set { Key = Bytes(key), Value = Bytes(value) };
        if (lifetime is { } limited)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(
                limited,
                TimeSpan.FromMilliseconds(1),
                nameof(lifetime)
            );
            set.LifetimeMs = (ulong)limited.TotalMilliseconds;
        }

        return Add(new Operation { Set = set });
    }

    /// <summary>Deletes a key. Has no effect if the key does not exist.</summary>
    /// <param name="key">Key to delete.</param>
    public KvBatch Delete(KvKey key) =>
        Add(new Operation { Delete = new Delete { Key = Bytes(key) } });

    /// <summary>
    /// Deletes a key if its value has the given revision. Otherwise has no effect.
    /// </summary>
    /// <param name="key">Key to delete.</param>
    /// <param name="revision">Revision from <see cref="KvEntry.Revision"/>. Must not be 0.</param>
    /// <exception cref="ArgumentOutOfRangeException">The revision is 0.</exception>
    public KvBatch DeleteIfRevision(KvKey key, ulong revision)
    {
        ArgumentOutOfRangeException.ThrowIfZero(revision);
        var delete = new Delete { Key = Bytes(key), Revision = revision };
        return Add(new Operation { Delete = delete });
    }

    /// <summary>Adds the condition that a key does not exist.</summary>
    /// <param name="key">Key to check.</param>
    public KvBatch RequireAbsent(KvKey key) =>
        Add(
            new Operation
            {
                Require = new Require { Key = Bytes(key), Absent = true },
            }
        );

    /// <summary>Adds the condition that a key exists.</summary>
    /// <param name="key">Key to check.</param>
    public KvBatch RequirePresent(KvKey key) =>
        Add(
            new Operation
            {
                Require = new Require { Key = Bytes(key), Present = true },
            }
        );

    /// <summary>Adds the condition that a key's value has the given revision.</summary>
    /// <param name="key">Key to check.</param>
    /// <param name="revision">Revision from <see cref="KvEntry.Revision"/>.</param>
    public KvBatch RequireRevision(KvKey key, ulong revision) =>
        Add(
            new Operation
            {
                Require = new Require { Key = Bytes(key), Revision = revision },
            }
        );

    /// <summary>Sends a message that triggers a function after the commit.</summary>
    /// <param name="function">
    /// Address in the form <c>app/function</c>, or the name of a function of the same app.
    /// </param>
    /// <param name="payload">Payload of the message.</param>
    /// <param name="options">
    /// Delay, priority and order of the message. Null for the defaults.
    /// </param>
    /// <exception cref="ArgumentOutOfRangeException">The delay is negative.</exception>
    public KvBatch Enqueue(
        string function,
        Payload payload = default,
        MessageOptions? options = null
    )
    {
        var message = new Enqueue { Function = function, Payload = Bytes(payload) };
        if (options is not null)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(options.Delay, TimeSpan.Zero);
            message.DelayMs = (ulong)options.Delay.TotalMilliseconds;
            message.Priority = (int)options.Priority;
            message.IdempotencyKey = options.IdempotencyKey ?? "";
            message.OrderingKey = options.OrderingKey ?? "";
            message.FairnessKey = options.FairnessKey ?? "";
            message.IsNormal = options.IsNormal;
        }

        if (options?.Debounce is { } debounce)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(debounce.Quiet, TimeSpan.Zero);
            ArgumentOutOfRangeException.ThrowIfLessThan(debounce.DelayMax, debounce.Quiet);
            message.Debounce = new()
            {
                Key = debounce.Key,
                QuietMs = (ulong)debounce.Quiet.TotalMilliseconds,
                LongestMs = (ulong)debounce.DelayMax.TotalMilliseconds,
            };
        }

        return Add(new Operation { Enqueue = message });
    }

    private KvBatch Add(Operation operation)
    {
        Request.Operations.Add(operation);
        return this;
    }

    private static ByteString Bytes(KvKey key) => UnsafeByteOperations.UnsafeWrap(key.Utf8);

    private static ByteString Bytes(Payload value) => UnsafeByteOperations.UnsafeWrap(value.Bytes);
}
