using System.Diagnostics.CodeAnalysis;
using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>The lines of a share, in the order of the tasks that have returned them.</summary>
/// <remarks>An abandoned function can still read while the stream is disposed, so both take a lock.</remarks>
internal sealed class ShareStream : Stream
{
    /// <summary>Size of one page of each node together, unless the nodes are many.</summary>
    private const int PagesBytes = 8 << 20;

    private readonly Lock _lock = new();
    private readonly StageTask _task;
    private readonly ShareSources _sources;
    private readonly ThreadWaiter _waiter;
    private readonly Dictionary<uint, ShareCursor> _cursors;
    private int _source;
    private long _position;
    private bool _isDisposed;

    public ShareStream(
        NodeShuffle shuffle,
        StageTask task,
        ShareSources sources,
        ThreadWaiter waiter
    )
    {
        _task = task;
        _sources = sources;
        _waiter = waiter;
        var nodes = sources.Outputs.ToLookup(output => output.Node);
        var pageBytes = Math.Clamp(
            PagesBytes / Math.Max(1, nodes.Count),
            ShuffleFile.BlockBytesMax,
            ShareRequest.PageBytesMax
        );
        _cursors = nodes.ToDictionary(
            node => node.Key,
            node => new ShareCursor(shuffle, task, [.. node], pageBytes)
        );
    }

    /// <summary>The exception that a read has thrown, and that all later reads throw. Or null.</summary>
    public InvocationRefusedException? Failure { get; private set; }

    /// <summary>The node that has caused the <see cref="Failure"/>. Null if none has.</summary>
    public ShareCursor? Failed { get; private set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => _sources.Bytes;

    public override long Position
    {
        get => _position;
        set => throw new NotSupportedException();
    }

    public async ValueTask<byte[]> ReadAllAsync(CancellationToken ct)
    {
        var all = GC.AllocateUninitializedArray<byte>((int)Length);
        int count;
        do
        {
            count = await ReadAsync(all.AsMemory((int)_position), ct);
        } while (count > 0);

        return all;
    }

    public override int Read(Span<byte> buffer)
    {
        int count;
        while (TryRead(buffer, out count) is { } pending)
        {
            _waiter.Wait(new ValueTask<SharePage>(pending));
        }

        return count;
    }

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        CallerContext.Leave();
        cancellationToken.ThrowIfCancellationRequested();
        int count;
        while (TryRead(buffer.Span, out count) is { } pending)
        {
            await pending.OrCancelledAsync(cancellationToken);
        }

        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) =>
        Read(buffer.AsSpan(offset, count));

    public override int ReadByte()
    {
        byte one = 0;
        return Read(new Span<byte>(ref one)) == 0 ? -1 : one;
    }

    public override Task<int> ReadAsync(
        byte[] buffer,
        int offset,
        int count,
        CancellationToken cancellationToken
    ) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        lock (_lock)
        {
            _isDisposed = true;
            foreach (var cursor in _cursors.Values)
            {
                cursor.Dispose();
            }
        }

        base.Dispose(disposing);
    }

    /// <summary>Copies what has arrived. If nothing has, returns the fetch to wait for.</summary>
    [SuppressMessage("Usage", "VSTHRD114", Justification = "Returns a state, not an operation.")]
    private Task<SharePage>? TryRead(Span<byte> into, out int count)
    {
        using var locked = _lock.EnterScope();
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (Failure is not null)
        {
            throw Failure;
        }

        count = 0;
        Task<SharePage>? pending = null;
        while (_source < _sources.Outputs.Count)
        {
            var cursor = _cursors[_sources.Outputs[_source].Node];
            pending = cursor.Pending;
            if (pending is not null)
            {
                break;
            }

            if (!cursor.TryTurnPage())
            {
                throw Fail(cursor);
            }

            var read = cursor.Read(into[count..], out var hasFileEnded);
            count += read;
            if (hasFileEnded)
            {
                _source++;
            }
            else if (read == 0)
            {
                break;
            }
        }

        _position += count;
        var hasEnded = _source == _sources.Outputs.Count;
        if (_position > Length || (pending is null && hasEnded != (_position == Length)))
        {
            Failure = new(
                InvocationStatus.Failed,
                $"The stored outputs of '{_task.Source}' do not add up to the share's {Length} bytes. "
                    + "Start the run again."
            );
            throw Failure;
        }

        return count == 0 ? pending : null;
    }

    private InvocationRefusedException Fail(ShareCursor cursor)
    {
        Failed = cursor;
        Failure = new(
            InvocationStatus.Unavailable,
            cursor.Lost is { } lost
                ? $"Node {cursor.Node} has lost the output of '{_task.Source}' for its input {lost.Number}. "
                    + "The share waits until that output is computed again."
                : $"The share waits for node {cursor.Node}, which has output of '{_task.Source}'. "
                    + cursor.Error
        );
        return Failure;
    }
}
