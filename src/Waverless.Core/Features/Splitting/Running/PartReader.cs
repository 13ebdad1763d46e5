using System.Text;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>Cuts a stream into parts that end where records end. Not thread-safe.</summary>
/// <remarks>The parts depend only on the bytes, and not on the sizes of the stream's reads.</remarks>
internal sealed class PartReader(Stream input, FunctionSplit split)
{
    private readonly byte[] _delimiter = Encoding.UTF8.GetBytes(split.Delimiter ?? "\n");
    private byte[] _buffer = [];
    private int _filled;
    private int _returned;
    private bool _isAtEnd;

    /// <summary>Position of the latest part in the input. After the last part, the input's size.</summary>
    public long Offset { get; private set; }

    /// <summary>Returns the next part, which is valid until the next call. Empty at the end.</summary>
    /// <exception cref="InvocationRefusedException">The input or a record is not valid.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken ct)
    {
        _buffer.AsSpan(_returned.._filled).CopyTo(_buffer);
        _filled -= _returned;
        Offset += _returned;

        var size = Math.Max(split.Size, split.RecordSize ?? 1);
        await FillAsync(size, ct);
        _returned = FindEnd(size);
        while (_returned == 0 && _filled > 0)
        {
            if (size == FunctionSplit.SizeMax)
            {
                throw new InvocationRefusedException(
                    InvocationStatus.PayloadTooLarge,
                    $"The record at byte {Offset} is longer than {size} bytes. "
                        + "Check the delimiter of 'split'."
                );
            }

            size = Math.Min(2 * size, FunctionSplit.SizeMax);
            await FillAsync(size, ct);
            _returned = FindEnd(size);
        }

        return _buffer.AsMemory(0, _returned);
    }

    // One further byte shows whether the input continues after a full part.
    private async ValueTask FillAsync(int size, CancellationToken ct)
    {
        if (_buffer.Length <= size)
        {
            Array.Resize(ref _buffer, size + 1);
        }

        while (!_isAtEnd && _filled <= size)
        {
            var read = await input.ReadAsync(_buffer.AsMemory(_filled..(size + 1)), ct);
            _filled += read;
            _isAtEnd = read == 0;
        }

        if (Offset + _filled > split.InputMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.PayloadTooLarge,
                $"The input is larger than {split.InputMax} bytes. Raise 'input_max' of 'split'."
            );
        }
    }

    /// <summary>Returns the end of the last record within a size. 0 if no record ends there.</summary>
    private int FindEnd(int size)
    {
        var isLast = _filled <= size;
        if (split.RecordSize is not { } recordSize)
        {
            return isLast ? _filled : EndOfLastDelimiter(_buffer.AsSpan(0, size));
        }

        if (isLast && _filled % recordSize != 0)
        {
            throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"The input has {Offset + _filled} bytes; expected whole records of {recordSize} bytes."
            );
        }

        return Math.Min(_filled, size) / recordSize * recordSize;
    }

    private int EndOfLastDelimiter(ReadOnlySpan<byte> bytes)
    {
        if (_delimiter is [var only])
        {
            return bytes.LastIndexOf(only) + 1;
        }

        // A search from the end could match across two delimiters, as "\n\n" does in "\n\n\n".
        var end = 0;
        while (bytes[end..].IndexOf(_delimiter) is >= 0 and var next)
        {
            end += next + _delimiter.Length;
        }

        return end;
    }
}
