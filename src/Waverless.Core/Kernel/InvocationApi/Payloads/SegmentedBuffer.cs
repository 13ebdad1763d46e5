using System.Buffers;

namespace Waverless.Invocations;

/// <summary>
/// A buffer for data of unknown length. It grows by adding segments, so existing data is never
/// copied. Not thread-safe.
/// </summary>
internal sealed class SegmentedBuffer
{
    private const int FirstBytes = 16 * 1024;
    private const int SegmentBytesMax = 1024 * 1024;

    private BufferSegment? _first;
    private BufferSegment? _last;

    public long Length { get; private set; }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_last is null || _last.FreeBytes == 0)
            {
                var size = (int)Math.Clamp(Length, FirstBytes, SegmentBytesMax);
                _last = new BufferSegment(size, _last);
                _first ??= _last;
            }

            var taken = Math.Min(_last.FreeBytes, bytes.Length);
            _last.Append(bytes[..taken]);
            bytes = bytes[taken..];
            Length += taken;
        }
    }

    public ReadOnlySequence<byte> ToSequence() =>
        _first is null || _last is null
            ? ReadOnlySequence<byte>.Empty
            : new ReadOnlySequence<byte>(_first, 0, _last, _last.Memory.Length);

    private sealed class BufferSegment : ReadOnlySequenceSegment<byte>
    {
        private readonly byte[] _bytes;
        private int _length;

        public BufferSegment(int size, BufferSegment? before)
        {
            _bytes = GC.AllocateUninitializedArray<byte>(size);
            if (before is not null)
            {
                RunningIndex = before.RunningIndex + before.Memory.Length;
                before.Next = this;
            }
        }

        public int FreeBytes => _bytes.Length - _length;

        public void Append(ReadOnlySpan<byte> bytes)
        {
            bytes.CopyTo(_bytes.AsSpan(_length));
            _length += bytes.Length;
            Memory = _bytes.AsMemory(0, _length);
        }
    }
}
