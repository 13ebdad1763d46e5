using System.Buffers;

namespace Waverless.Transactions;

/// <summary>Buffer writer that discards all data, for reads whose value is not needed.</summary>
internal sealed class DiscardingBufferWriter : IBufferWriter<byte>
{
    private byte[] _bytes = [];

    public void Advance(int count)
    {
        // Intentionally empty: the written bytes are discarded.
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_bytes.Length < Math.Max(sizeHint, 1))
        {
            _bytes = new byte[Math.Max(sizeHint, 256)];
        }

        return _bytes;
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
}
