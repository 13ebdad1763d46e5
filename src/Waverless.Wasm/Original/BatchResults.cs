using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Original;

/// <summary>
/// Stores the values that an invocation's key-value batches have read, so that the WebAssembly module
/// can fetch them. If the total size exceeds <see cref="BytesMax"/>, the next batch first deletes all
/// stored values.
/// </summary>
internal sealed class BatchResults
{
    /// <summary>
    /// Limit in bytes for the total size of the stored values. When the limit is exceeded, the next
    /// batch deletes the values of all earlier batches.
    /// </summary>
    internal const int BytesMax = 16 << 20;

    /// <summary>
    /// Maximum number of batches. When it is reached, the next batch deletes the values of all
    /// earlier ones.
    /// </summary>
    internal const int BatchesMax = 10_240;

    /// <summary>
    /// Maximum size in bytes of the values that one batch can read. If a batch reads more, the
    /// invocation fails.
    /// </summary>
    internal const int BatchBytesMax = 256 << 20;

    private readonly List<Entry> _entries = [];
    private readonly ByteBuffer _values = new(BatchBytesMax, TooLarge);
    private readonly List<int> _starts = [];
    private int _firstBatch = 1;

    /// <summary>Buffer for the value that is being read.</summary>
    internal ByteBuffer Values => _values;

    /// <summary>
    /// Starts a batch and returns its id, which is positive and unique in the invocation.
    /// </summary>
    internal int Begin()
    {
        if (_values.Length > BytesMax || _starts.Count >= BatchesMax)
        {
            _firstBatch += _starts.Count;
            _entries.Clear();
            _starts.Clear();
            _values.Clear();
        }

        _starts.Add(_entries.Count);
        return _firstBatch + _starts.Count - 1;
    }

    /// <summary>
    /// Records that an operation of the current batch has read a value. The value must be at the end
    /// of <see cref="Values"/>. A length of -1 means that the key does not exist.
    /// </summary>
    internal void Add(int operation, int length) =>
        _entries.Add(new Entry(operation, _values.Length - Math.Max(length, 0), length));

    /// <summary>
    /// Returns the value that an operation of a batch has read. Empty if the key does not exist.
    /// </summary>
    /// <exception cref="GuestFaultException">The batch or the operation has no result.</exception>
    internal ReadOnlySpan<byte> Find(int batch, int operation)
    {
        var index = batch - _firstBatch;
        if (batch <= 0 || index < 0 || index >= _starts.Count)
        {
            throw new GuestFaultException(
                InvocationStatus.Trapped,
                $"kv_batch_res: batch {batch} has no results; expected the id of a batch of "
                    + $"this invocation, from {_firstBatch} to {_firstBatch + _starts.Count - 1}."
            );
        }

        var end = index + 1 < _starts.Count ? _starts[index + 1] : _entries.Count;
        var entry = Search(_starts[index], end, operation);
        return entry.Length < 0 ? [] : _values.Written.Slice(entry.Start, entry.Length);
    }

    internal void Clear()
    {
        _entries.Clear();
        _starts.Clear();
        _values.Clear();
        _firstBatch = 1;
    }

    private Entry Search(int from, int to, int operation)
    {
        // The entries of a batch are in the order of its operations.
        while (from < to)
        {
            var middle = (from + to) / 2;
            if (_entries[middle].Operation == operation)
            {
                return _entries[middle];
            }

            (from, to) = _entries[middle].Operation < operation ? (middle + 1, to) : (from, middle);
        }

        throw new GuestFaultException(
            InvocationStatus.Trapped,
            $"kv_batch_res: operation {operation} of the batch is not a get; expected the index "
                + "of a get operation."
        );
    }

    private static GuestFaultException TooLarge() =>
        new(
            InvocationStatus.TooLarge,
            $"kv_batch_ope: the batch reads more than {BatchBytesMax} bytes."
        );

    private readonly record struct Entry(int Operation, int Start, int Length);
}
