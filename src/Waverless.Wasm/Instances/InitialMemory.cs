namespace Waverless.Wasm.Instances;

/// <summary>The memory of a new instance. Immutable.</summary>
internal sealed class InitialMemory
{
    private const int BlockBytes = 2_048;

    // Null stands for zeros.
    private readonly byte[]?[] _blocks;

    internal InitialMemory(ReadOnlySpan<byte> memory)
    {
        _blocks = new byte[memory.Length / BlockBytes][];
        for (var index = 0; index < _blocks.Length; index++)
        {
            var block = memory.Slice(index * BlockBytes, BlockBytes);
            _blocks[index] = block.ContainsAnyExcept((byte)0) ? block.ToArray() : null;
        }
    }

    internal int Length => _blocks.Length * BlockBytes;

    /// <summary>Restores every byte of a memory of the same length.</summary>
    internal void CopyTo(Span<byte> memory)
    {
        for (var index = 0; index < _blocks.Length; index++)
        {
            var block = memory.Slice(index * BlockBytes, BlockBytes);
            if (_blocks[index] is { } content)
            {
                content.CopyTo(block);
            }
            else if (block.ContainsAnyExcept((byte)0))
            {
                block.Clear();
            }
        }
    }
}
