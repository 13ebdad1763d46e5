using System.Buffers;
using System.Threading.Channels;

namespace Waverless.Experiments.Networks;

/// <summary>
/// Simulates the outgoing side of a node's network card. All connections of the node share its
/// bandwidth. Thread-safe.
/// </summary>
internal sealed class ShapedLink(NetworkLimits limits, TimeProvider time)
{
    /// <summary>
    /// Maximum number of undelivered chunks per connection. The link stops reading from a connection
    /// that has reached this limit.
    /// </summary>
    public const int MaxChunks = 1_024;

    private const int MinChunkBytes = 1_500;
    private const int MaxChunkBytes = 16 << 10;

    /// <summary>
    /// Size of a connection's queue, measured as the time that the link needs to send the queued
    /// data. The queue keeps the link busy when a timer fires late.
    /// </summary>
    private static readonly TimeSpan QueueTime = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private long _idleAt;
    private long _bytes;

    /// <summary>Number of bytes that the link has accepted.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>
    /// Size of a chunk in bytes: about as much data as the link sends in 1 ms. Small chunks keep a
    /// large message from blocking other connections.
    /// </summary>
    public int ChunkBytes { get; } =
        (int)Math.Clamp(limits.BytesPerSecond / 1_000, MinChunkBytes, MaxChunkBytes);

    /// <summary>Copies a stream through the link until the source ends.</summary>
    /// <exception cref="IOException">The source or the destination failed.</exception>
    public async Task CopyAsync(Stream source, Stream destination, CancellationToken ct)
    {
        var chunks = Channel.CreateBounded<Chunk>(MaxChunks);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var reading = ReadAsync(source, chunks.Writer, stop.Token);
        try
        {
            await foreach (var chunk in chunks.Reader.ReadAllAsync(ct))
            {
                await WaitUntilAsync(chunk.Arrival, ct);
                await destination.WriteAsync(chunk.Buffer.AsMemory(0, chunk.Length), ct);
                ArrayPool<byte>.Shared.Return(chunk.Buffer);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await reading;
        }
    }

    private async Task ReadAsync(Stream source, ChannelWriter<Chunk> chunks, CancellationToken ct)
    {
        try
        {
            while (true)
            {
                var buffer = ArrayPool<byte>.Shared.Rent(ChunkBytes);
                var length = await source.ReadAsync(buffer.AsMemory(0, ChunkBytes), ct);
                if (length == 0)
                {
                    chunks.Complete();
                    return;
                }

                var sent = Reserve(length);
                await chunks.WriteAsync(new Chunk(buffer, length, sent + Ticks(limits.Delay)), ct);
                await WaitUntilAsync(sent - Ticks(QueueTime), ct);
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Pass the exception to CopyAsync, which rethrows it after delivering the chunks that are
            // already queued.
            chunks.Complete(e);
        }
    }

    /// <summary>Queues bytes, and returns the timestamp at which the last one leaves the node.</summary>
    private long Reserve(int bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        lock (_gate)
        {
            var duration = bytes * time.TimestampFrequency / limits.BytesPerSecond;
            return _idleAt = Math.Max(_idleAt, time.GetTimestamp()) + duration;
        }
    }

    /// <summary>
    /// Waits until a timestamp. Uses a timer, because <c>Task.Delay</c> drops fractions of a
    /// millisecond.
    /// </summary>
    private async Task WaitUntilAsync(long timestamp, CancellationToken ct)
    {
        while (time.GetElapsedTime(time.GetTimestamp(), timestamp) is { Ticks: > 0 } left)
        {
            var due = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            await using var timer = time.CreateTimer(
                _ => due.TrySetResult(),
                null,
                left,
                Timeout.InfiniteTimeSpan
            );
            await due.Task.WaitAsync(ct);
        }
    }

    private long Ticks(TimeSpan span) =>
        span.Ticks * time.TimestampFrequency / TimeSpan.TicksPerSecond;

    private readonly record struct Chunk(byte[] Buffer, int Length, long Arrival);
}
