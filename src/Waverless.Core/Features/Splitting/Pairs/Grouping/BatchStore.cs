using Waverless.Kv;

namespace Waverless.Splitting.Pairs;

/// <summary>Holds the batches of a share: a single one in memory, or else all in a temporary file.</summary>
/// <remarks>Reads are thread-safe, and fail after the disposal.</remarks>
/// <param name="scratch">Creates the file.</param>
/// <param name="bytesMax">Memory for the windows through which the file is read.</param>
internal sealed class BatchStore(IScratchFiles scratch, int bytesMax) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly List<long> _ends = [];

    /// <summary>The batch that is being written, the only batch, or one window for each batch.</summary>
    private readonly PooledList<byte> _memory = new();
    private (long Start, long End)[] _windows = [];
    private Stream? _file;
    private bool _isDisposed;

    public int Count => _ends.Count;

    private int WindowBytes => Math.Min(bytesMax / Count, PairLine.PieceBytes);

    public long StartOf(int batch) => batch == 0 ? 0 : _ends[batch - 1];

    public long EndOf(int batch) => _ends[batch];

    /// <summary>Moves the lines of a buffer to the file.</summary>
    public void Spill(GroupBuffer lines)
    {
        lines.MoveTo(_memory);
        _file ??= scratch.CreateTemporary();
        _file.Write(_memory.Span);
        _ends.Add(_file.Position);
        _memory.Clear();
    }

    /// <summary>Adds the last lines. Reads can begin afterwards.</summary>
    public void Complete(GroupBuffer lines)
    {
        if (_file is null)
        {
            lines.MoveTo(_memory);
            _ends.Add(_memory.Count);
            return;
        }

        Spill(lines);
        _windows = new (long, long)[Count];
        _memory.Append(Count * WindowBytes);
    }

    /// <summary>Fills a span with bytes of a batch.</summary>
    public void Read(int batch, long position, Span<byte> into)
    {
        using var locked = _lock.EnterScope();
        if (_isDisposed)
        {
            throw new InvalidOperationException(
                "The groups of a share can be read only until their function has ended."
            );
        }

        if (_file is null)
        {
            _memory.Span.Slice((int)position, into.Length).CopyTo(into);
        }
        else if (into.Length >= WindowBytes)
        {
            ReadFile(position, into);
        }
        else
        {
            ReadThroughWindow(batch, position, into);
        }
    }

    public void Dispose()
    {
        using var locked = _lock.EnterScope();
        _isDisposed = true;
        _memory.Dispose();
        _file?.Dispose();
    }

    private void ReadThroughWindow(int batch, long position, Span<byte> into)
    {
        var bytes = _memory.Span.Slice(batch * WindowBytes, WindowBytes);
        ref var window = ref _windows[batch];
        if (position < window.Start || position + into.Length > window.End)
        {
            var count = (int)Math.Min(bytes.Length, EndOf(batch) - position);
            window = default;
            ReadFile(position, bytes[..count]);
            window = (position, position + count);
        }

        bytes.Slice((int)(position - window.Start), into.Length).CopyTo(into);
    }

    private void ReadFile(long position, Span<byte> into)
    {
        _file!.Position = position;
        _file.ReadExactly(into);
    }
}
