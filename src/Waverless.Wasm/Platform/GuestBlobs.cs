using System.Buffers;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Platform;

/// <summary>Opens blobs for a guest.</summary>
internal sealed class GuestBlobs : IGuestState
{
    // Approximate host memory of a reader, besides its buffer.
    private const int ReaderBytes = 4 << 10;

    private byte[]? _buffer;

    // The node keeps each reader and writer, with its buffer, until the invocation ends.
    private long _heldBytes;

    /// <summary>Returns the buffer through which parts of blobs are copied.</summary>
    internal static Memory<byte> BufferOf(GuestContext guest, long wanted) =>
        (
            guest.States.Get<GuestBlobs>()._buffer ??= ArrayPool<byte>.Shared.Rent(
                BlobStore.ChunkBytes
            )
        ).AsMemory(0, (int)Math.Min(wanted, BlobStore.ChunkBytes));

    /// <summary>Returns null if the key is absent.</summary>
    internal static GuestBlobReader? Open(GuestContext guest, ReadOnlySpan<byte> key)
    {
        HostQueue.Enter(guest);
        return HostWait.For(guest, OpenAsync(guest, GuestArguments.Key(key))) is { } reader
            ? new(guest, reader)
            : null;
    }

    /// <inheritdoc cref="Open"/>
    internal static async ValueTask<KvBlobReader?> OpenAsync(GuestContext guest, KvKey key)
    {
        var blobs = WithRoom(guest);
        if (await guest.Host.OpenBlobReadAsync(key, guest.Cancellation) is not { } reader)
        {
            return null;
        }

        // A reader holds one chunk of a blob, or all of a plain value.
        blobs._heldBytes += ReaderBytes + Math.Min(reader.Length, 4 * BlobStore.ChunkBytes);
        return reader;
    }

    internal static GuestBlobWriter Create(
        GuestContext guest,
        ReadOnlySpan<byte> key,
        string? contentType,
        string? fileName
    )
    {
        var host = HostQueue.Enter(guest);
        var blobs = WithRoom(guest);
        var writer = Wait(
            guest,
            host.OpenBlobWriteAsync(GuestArguments.Key(key), guest.Cancellation)
        );
        blobs._heldBytes += BlobStore.ChunkBytes;
        (writer.ContentType, writer.FileName) = (contentType, fileName);
        return new GuestBlobWriter(guest, writer);
    }

    internal static T Wait<T>(GuestContext guest, ValueTask<T> operation) =>
        HostWait.For(guest, WaitAsync(operation));

    /// <summary>Waits for a reader or writer, and gives its failures the status of an invocation.</summary>
    internal static async ValueTask<T> WaitAsync<T>(ValueTask<T> operation)
    {
        try
        {
            return await operation;
        }
        catch (KvWriteException failure)
        {
            throw CommitFailures.ToException(failure.Result, failure.Message);
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    public void Clear()
    {
        if (_buffer is not null)
        {
            ArrayPool<byte>.Shared.Return(_buffer);
        }

        (_buffer, _heldBytes) = (null, 0);
    }

    private static GuestBlobs WithRoom(GuestContext guest) =>
        guest.States.Get<GuestBlobs>() is { _heldBytes: < PlatformLimits.BlobBufferBytesMax } blobs
            ? blobs
            : throw PlatformException.TooLarge(
                $"The buffers of the invocation's blobs exceed {PlatformLimits.BlobBufferBytesMax} bytes. "
                    + "Spread the blobs over several invocations."
            );
}

/// <summary>A value that a guest reads in parts.</summary>
internal sealed class GuestBlobReader(GuestContext guest, KvBlobReader reader) : IDisposable
{
    private long _position;

    internal KvBlobReader Blob => reader;

    internal void Seek(long offset) =>
        _position = GuestArguments.InRange(offset, 0, reader.Length, "offset");

    /// <summary>Returns the next bytes, which are valid until the next operation. Empty at the end.</summary>
    internal ReadOnlyMemory<byte> Read(long count)
    {
        var buffer = GuestBlobs.BufferOf(
            guest,
            GuestArguments.InRange(count, 1, uint.MaxValue, "count")
        );
        HostQueue.Enter(guest);
        var read = GuestBlobs.Wait(guest, reader.ReadAsync(_position, buffer, guest.Cancellation));
        _position += read;
        return buffer[..read];
    }

    public void Dispose() => reader.Dispose();
}

/// <summary>A blob that a guest writes in parts.</summary>
internal sealed class GuestBlobWriter(GuestContext guest, KvBlobWriter writer)
{
    private bool _isUsable = true;

    internal void Write(ReadOnlySpan<byte> bytes)
    {
        // After a failure, the blob lacks a part and stays unusable.
        Take();
        while (!bytes.IsEmpty)
        {
            guest.ThrowIfInterrupted();
            var part = GuestBlobs.BufferOf(guest, bytes.Length);
            bytes[..part.Length].CopyTo(part.Span);
            bytes = bytes[GuestBlobs.Wait(guest, WriteAsync(part))..];
        }

        _isUsable = true;
    }

    internal void Set(GuestBatch batch, long? lifetimeMs)
    {
        TimeSpan? lifetime = lifetimeMs is null
            ? null
            : GuestArguments.Duration(lifetimeMs, "lifetime", least: 1);
        Take();
        batch.SetBlob(GuestBlobs.Wait(guest, writer.CompleteAsync(guest.Cancellation)), lifetime);
    }

    internal void Discard() => writer.Discard();

    private void Take()
    {
        if (!_isUsable)
        {
            throw PlatformException.InvalidState(
                "The blob has been set, or a write to it has failed."
            );
        }

        _isUsable = false;
        HostQueue.Enter(guest);
    }

    private async ValueTask<int> WriteAsync(ReadOnlyMemory<byte> part)
    {
        await writer.WriteAsync(part, guest.Cancellation);
        return part.Length;
    }
}
