using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Waverless.Kv.Logs;

namespace Waverless.Storage.Postgres.Log;

/// <summary>
/// Passes the keys and values of a binary <c>COPY</c> to a log reader. Unlike Npgsql's binary
/// exporter, this class keeps receiving while the reader stores records, so large partitions load
/// faster.
/// </summary>
internal static class CopyReader
{
    private const int SegmentBytes = 1024 * 1024;

    /// <summary>
    /// Maximum number of received bytes that have not yet been passed to the log reader.
    /// </summary>
    private static readonly long AheadBytesMax = Math.Clamp(
        StoreMemory.Bytes / 32,
        2 * SegmentBytes,
        8 * SegmentBytes
    );

    private const int FlushBytes = SegmentBytes / 8;

    // The header of a binary COPY consists of a signature, flags and the length of a header
    // extension. That length is always 0.
    private const int HeaderBytes = 19;

    /// <summary>Reads all records.</summary>
    /// <param name="copy">The output of the statement.</param>
    /// <param name="into">Receives the records.</param>
    /// <param name="ct">Cancels the operation.</param>
    public static async Task ReadAsync(Stream copy, ILogReader into, CancellationToken ct)
    {
        var pipe = new Pipe(
            new PipeOptions(
                pauseWriterThreshold: AheadBytesMax,
                resumeWriterThreshold: AheadBytesMax / 2,
                minimumSegmentSize: SegmentBytes,
                useSynchronizationContext: false
            )
        );
        var receiving = ReceiveAsync(copy, pipe.Writer, ct);
        try
        {
            await WriteAsync(pipe.Reader, into, ct).ConfigureAwait(false);
        }
        finally
        {
            await pipe.Reader.CompleteAsync().ConfigureAwait(false);
            await receiving.ConfigureAwait(false);
        }
    }

    [SuppressMessage(
        "Design",
        "CA1031:Do not catch general exception types",
        Justification = "The reader of the pipe throws the exception."
    )]
    private static async Task ReceiveAsync(Stream copy, PipeWriter writer, CancellationToken ct)
    {
        Exception? failure = null;
        try
        {
            int count;
            while ((count = await copy.ReadAsync(writer.GetMemory(), ct).ConfigureAwait(false)) > 0)
            {
                writer.Advance(count);
                if (
                    writer.UnflushedBytes >= FlushBytes
                    && (await writer.FlushAsync(ct).ConfigureAwait(false)).IsCompleted
                )
                {
                    break;
                }
            }
        }
        catch (Exception e)
        {
            failure = e;
        }

        await writer.CompleteAsync(failure).ConfigureAwait(false);
    }

    private static async Task WriteAsync(PipeReader reader, ILogReader into, CancellationToken ct)
    {
        var hasHeader = false;
        while (true)
        {
            var read = await reader.ReadAsync(ct).ConfigureAwait(false);
            var rest = read.Buffer;
            if (!hasHeader && rest.Length >= HeaderBytes)
            {
                rest = rest.Slice(HeaderBytes);
                hasHeader = true;
            }

            while (hasHeader && TryTake(ref rest, into))
            {
                // TryTake in the loop condition passes each complete record to the log reader.
            }

            reader.AdvanceTo(rest.Start, rest.End);
            if (read.IsCompleted)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Passes the next record to the log reader. Returns false if the record is incomplete or there
    /// are no more.
    /// </summary>
    private static bool TryTake(ref ReadOnlySequence<byte> rest, ILogReader into)
    {
        var reader = new SequenceReader<byte>(rest);
        if (
            !reader.TryReadBigEndian(out short columns)
            || columns < 0
            || !TryTakeColumn(ref reader, out var key)
            || !TryTakeColumn(ref reader, out var value)
        )
        {
            return false;
        }

        rest = rest.Slice(reader.Position);
        into.AddRecord(ToSpan(key), ToSpan(value));
        return true;
    }

    private static bool TryTakeColumn(
        ref SequenceReader<byte> reader,
        out ReadOnlySequence<byte> column
    )
    {
        column = default;
        return reader.TryReadBigEndian(out int length) && reader.TryReadExact(length, out column);
    }

    private static ReadOnlySpan<byte> ToSpan(in ReadOnlySequence<byte> bytes) =>
        bytes.IsSingleSegment ? bytes.FirstSpan : bytes.ToArray();
}
