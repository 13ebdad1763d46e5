using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>Collects a guest's writes, so that they take effect together or not at all.</summary>
internal sealed class GuestBatch(GuestContext guest)
{
    // Approximate host memory of an operation, besides its key and payload.
    private const int OperationBytes = 64;
    private const int MessageBytes = 4 << 10;

    private KvBatch? _content = new();

    // Kept apart, because a blob adds a condition that must not shift the indexes of these.
    private KvBatch? _conditions;
    private long _bytes;
    private long _payloadBytes;

    internal GuestContext Guest => guest;

    /// <summary>Why a write could not be added. Null if the batch is complete.</summary>
    internal PlatformFailure? Failure { get; set; }

    private KvBatch Content =>
        _content ?? throw PlatformException.InvalidState("The batch has already been committed.");

    /// <summary>Returns an empty batch for one write and <see cref="CommitSingle"/>.</summary>
    internal static GuestBatch Single(GuestContext guest)
    {
        var batch = guest.States.Get<PendingWrites>().Single ??= new(guest);
        batch.Reset();
        return batch;
    }

    internal static bool HasWritten(GuestContext guest) =>
        guest.States.Find<PendingWrites>() is not null;

    internal static PlatformFailure ConditionFailed(in CommitResult result) =>
        new(
            PlatformError.ConditionFailed,
            $"Condition {result.FailedCondition} of the batch was not met."
        );

    internal void Set(
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> value,
        long? lifetimeMs,
        long? expiresAtMs
    )
    {
        var content = Reserve((long)GuestArguments.Bounded(key, "key").Length + value.Length);
        _ = (lifetimeMs, expiresAtMs) switch
        {
            (null, null) => content.Set(key, value),
            (_, null) => content.Set(
                GuestArguments.Key(key),
                value,
                GuestArguments.Duration(lifetimeMs, "lifetime", least: 1)
            ),
            (null, { } time) => content.Set(
                GuestArguments.Key(key),
                value,
                GuestArguments.Time(time, "expiry time")
            ),
            _ => throw PlatformException.InvalidArgument(
                "A value takes a lifetime or an expiry time, but not both."
            ),
        };
    }

    internal void SetBlob(KvBlob blob, TimeSpan? lifetime)
    {
        var content = Reserve(blob.Key.Span.Length);
        _ = lifetime is { } span ? content.SetBlob(blob, span) : content.SetBlob(blob);
    }

    internal void Delete(ReadOnlySpan<byte> key) =>
        Reserve(key.Length).Delete(GuestArguments.Bounded(key, "key"));

    internal void RequireRevision(ReadOnlySpan<byte> key, ulong revision) =>
        ReserveCondition(key).RequireRevision(GuestArguments.Key(key), revision);

    internal void RequirePresence(ReadOnlySpan<byte> key, bool isPresent)
    {
        var copy = GuestArguments.Key(key);
        var content = ReserveCondition(key);
        _ = isPresent ? content.RequirePresent(copy) : content.RequireAbsent(copy);
    }

    /// <summary>Makes room for an operation, and returns the batch to which the caller adds it.</summary>
    internal KvBatch Reserve(long bytes)
    {
        var content = Content;
        var pending = guest.States.Get<PendingWrites>();
        bytes += OperationBytes;
        if (pending.Bytes + bytes > PlatformLimits.PendingBytesMax)
        {
            throw PlatformException.TooLarge(
                $"The uncommitted batches and messages exceed {PlatformLimits.PendingBytesMax} bytes."
            );
        }

        guest.Account.Hold(PlatformLimits.BufferGrowth * bytes);
        pending.Bytes += bytes;
        _bytes += bytes;
        return content;
    }

    /// <inheritdoc cref="Reserve"/>
    internal KvBatch ReserveMessage(int payloadBytes)
    {
        var content = Reserve((long)payloadBytes + MessageBytes);
        _payloadBytes += payloadBytes;
        return content;
    }

    /// <summary>Writes the batch and closes it. The result is committed, or has a failed condition.</summary>
    internal CommitResult Commit()
    {
        try
        {
            _conditions?.AppendAll(Content);
            _content = _conditions ?? Content;
            return Failure is null ? Write() : throw new PlatformException(Failure);
        }
        finally
        {
            Discard();
        }
    }

    internal void CommitSingle()
    {
        try
        {
            if (Write() is { IsCommitted: false } result)
            {
                throw new InvocationRefusedException(
                    InvocationStatus.StorageFailed,
                    CommitFailures.ToResult(result, guest.Call.Address).Error!
                );
            }
        }
        finally
        {
            Reset();
        }
    }

    internal void Discard()
    {
        guest.States.Get<PendingWrites>().Bytes -= _bytes;
        guest.Account.Hold(-PlatformLimits.BufferGrowth * _bytes);
        (_content, _conditions, _bytes, _payloadBytes) = (null, null, 0, 0);
    }

    private KvBatch ReserveCondition(ReadOnlySpan<byte> key)
    {
        Reserve(key.Length);
        return _conditions ??= new();
    }

    private CommitResult Write()
    {
        guest.ThrowIfInterrupted();
        if (Content.Count == 0)
        {
            return CommitResult.Committed(default);
        }

        var host = HostQueue.Enter(guest);
        var result = HostWait.For(guest, host.CommitAsync(Content, guest.Cancellation));
        if (result is { IsCommitted: true, Revision.Number: 0 })
        {
            // The transaction now holds the payloads, and limits only their number.
            _bytes -= _payloadBytes;
            guest.Account.Hold(-PlatformLimits.BufferGrowth * _payloadBytes);
        }

        return result;
    }

    private void Reset()
    {
        var kept = _bytes <= ByteBuffer.BytesKept ? _content : null;
        Discard();
        kept?.Clear();
        _content = kept ?? new();
    }

    private sealed class PendingWrites : IGuestState
    {
        internal GuestBatch? Single { get; set; }

        internal long Bytes { get; set; }

        public void Clear()
        {
            Single = Single?._bytes == 0 ? Single : null;
            Bytes = 0;
        }
    }
}
