using System.Numerics;
using System.Runtime.InteropServices;

namespace Waverless.Wasm.Instances;

/// <summary>The memory of a new instance. Immutable.</summary>
internal sealed class InitialMemory
{
    // A multiple of eight vectors.
    private const int BlockBytes = 2_048;

    // Null stands for zeros.
    private readonly byte[]?[] _blocks;

    internal InitialMemory(ReadOnlySpan<byte> memory)
    {
        _blocks = new byte[memory.Length / BlockBytes][];
        for (var index = 0; index < _blocks.Length; index++)
        {
            var block = memory.Slice(index * BlockBytes, BlockBytes);
            _blocks[index] = HasContent(block) ? block.ToArray() : null;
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
            else if (HasContent(block))
            {
                block.Clear();
            }
        }
    }

    // ContainsAnyExcept branches after each vector, which is slower for blocks that are mostly empty.
    private static bool HasContent(ReadOnlySpan<byte> block)
    {
        var any = Vector<byte>.Zero;
        for (
            var rest = MemoryMarshal.Cast<byte, Vector<byte>>(block);
            rest.Length >= 8;
            rest = rest[8..]
        )
        {
            any |= rest[0] | rest[1] | rest[2] | rest[3] | rest[4] | rest[5] | rest[6] | rest[7];
        }

        return any != Vector<byte>.Zero;
    }
}
