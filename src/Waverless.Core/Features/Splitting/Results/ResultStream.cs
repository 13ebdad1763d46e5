using System.Diagnostics.CodeAnalysis;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>The responses of a run's last function, in order. Not thread-safe.</summary>
/// <remarks>A read throws <see cref="IOException"/> if a response was replaced or cannot be read.</remarks>
internal sealed class ResultStream : Stream
{
    private const int PiecesAhead = 32;
    private const long BytesAhead = 32 << 20;
    private const int BlobHeadBytes = 256 << 10;

    private readonly IKvStore _keys;
    private readonly RunRecord _run;
    private readonly int _pieces;
    private readonly int _window;
    private readonly Queue<Task<Piece?>> _opening = new();
    private int _next;
    private Piece? _current;
    private long _offset;
    private long _delivered;
    private bool _lacksLineFeed;
    private bool _isDisposed;
    private IOException? _failure;

    /// <exception cref="InvocationRefusedException">The run has no result.</exception>
    public ResultStream(IKvStore keys, RunRecord run)
    {
        run.DemandResult();
        _keys = keys;
        _run = run;
        _pieces = run.Steps[^1].Total!.Value;
        _window = (int)Math.Clamp(BytesAhead * _pieces / (run.ResultBytes + 1), 2, PiecesAhead);
    }

    public override bool CanRead => !_isDisposed;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        CallerContext.Leave();
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_failure is not null)
        {
            throw _failure;
        }

        try
        {
            return buffer.IsEmpty ? 0 : await ReadPieceAsync(buffer, cancellationToken);
        }
        catch (Exception cause) when (cause is not OperationCanceledException)
        {
            // A further read must not continue after the gap.
            _failure = new($"The result of '{_run.Id.Name}' was cut: {cause.Message}", cause);
            throw _failure;
        }
    }

    public override Task<int> ReadAsync(
        byte[] buffer,
        int offset,
        int count,
        CancellationToken cancellationToken
    ) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    [SuppressMessage(
        "Usage",
        "VSTHRD002:Avoid problematic synchronous waits",
        Justification = "The node does not need the caller's thread to complete the read."
    )]
    public override int Read(byte[] buffer, int offset, int count) =>
        ReadAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    public override void Flush()
    {
        // A read-only stream has nothing to flush.
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        _current?.Rest?.Dispose();
        _current = null;
        while (_opening.TryDequeue(out var opening))
        {
            _ = CloseAsync(opening);
        }

        base.Dispose(disposing);
    }

    [SuppressMessage(
        "Usage",
        "VSTHRD003:Avoid awaiting foreign Tasks",
        Justification = "This stream has started the task."
    )]
    private static async Task CloseAsync(Task<Piece?> opening)
    {
        try
        {
            (await opening)?.Rest?.Dispose();
        }
        catch (Exception unread) when (unread is not OutOfMemoryException)
        {
            // No caller needs this piece any longer.
        }
    }

    private async ValueTask<int> ReadPieceAsync(Memory<byte> buffer, CancellationToken ct)
    {
        while (_current is null || _offset == _current.Length)
        {
            if (_delivered == _run.ResultBytes)
            {
                return 0;
            }

            await MoveNextAsync(ct);
        }

        if (_offset == 0 && _lacksLineFeed)
        {
            _lacksLineFeed = false;
            buffer.Span[0] = (byte)'\n';
            return 1;
        }

        var count = await _current.ReadAsync(_offset, buffer, ct);
        _offset += count;
        _delivered += count;
        _lacksLineFeed = !_run.HasOwnRecords && buffer.Span[count - 1] != '\n';
        return count;
    }

    private async ValueTask MoveNextAsync(CancellationToken ct)
    {
        _current?.Rest?.Dispose();
        _current = null;
        _offset = 0;
        while (_next < _pieces && _opening.Count < _window)
        {
            _opening.Enqueue(OpenAsync(_next++));
        }

        if (!_opening.TryPeek(out var first))
        {
            throw new IOException(
                "Some responses have expired, or a later run with this name has removed them."
            );
        }

        // A cancelled read leaves the piece in the queue.
        await ((Task)first).OrCancelledAsync(ct);
        _current = await _opening.Dequeue();
    }

    /// <summary>Returns null for an empty response.</summary>
    private async Task<Piece?> OpenAsync(int number)
    {
        var expected = _run.Fingerprints?[number];
        if (expected == 0)
        {
            return null;
        }

        var key = _run.ResultKeyOf(number);
        var reader = await _keys.OpenBlobReadAsync(KvKey.FromString(key), CancellationToken.None);
        if (reader is null)
        {
            return expected is null ? null : throw Replaced(key);
        }

        Piece? piece = null;
        try
        {
            var id = reader.BlobId;
            var head = new byte[
                id is null ? reader.Length : Math.Min(reader.Length, BlobHeadBytes)
            ];
            for (var at = 0; at < head.Length; )
            {
                at += await reader.ReadAsync(at, head.AsMemory(at), CancellationToken.None);
            }

            if (
                expected is not null
                && expected != ResultPiece.FingerprintOf((id ?? new KvKey(head)).Span)
            )
            {
                throw Replaced(key);
            }

            piece = new(head, head.Length < reader.Length ? reader : null);
            return piece;
        }
        finally
        {
            if (piece?.Rest is null)
            {
                reader.Dispose();
            }
        }
    }

    private static IOException Replaced(string key) =>
        new(
            $"The output '{key}' was changed or deleted, for example by a later run with this name."
        );

    /// <summary>A response, whose first bytes are loaded. The reader is null if these are all.</summary>
    private sealed record Piece(byte[] Head, KvBlobReader? Rest)
    {
        public long Length => Rest?.Length ?? Head.Length;

        public ValueTask<int> ReadAsync(long offset, Memory<byte> into, CancellationToken ct)
        {
            if (offset >= Head.Length)
            {
                return Rest!.ReadAsync(offset, into, ct);
            }

            var count = Math.Min(into.Length, Head.Length - (int)offset);
            Head.AsMemory((int)offset, count).CopyTo(into);
            return new(count);
        }
    }
}
