using System.Runtime.InteropServices;

namespace Waverless.Splitting.Pairs;

/// <summary>Numbers different keys in the order of their first use, in pooled memory.</summary>
internal sealed class KeyTable : IDisposable
{
    private const int SlotsMin = 256;

    /// <summary>Memory for one key apart from its bytes, with the slots that stay free.</summary>
    private const int OverheadBytes = 56;

    // The seed differs between processes, so that no input can be chosen to collide. No order depends on it.
    private static readonly ulong Seed = Mix((ulong)HashCode.Combine(0));

    private readonly PooledList<byte> _keys = new();
    private readonly PooledList<int> _ends = new();
    private PooledList<Slot> _slots = NewSlots(SlotsMin);

    public int Count => _ends.Count;

    /// <summary>Estimate of the used memory. It depends only on the keys.</summary>
    public long Bytes => _keys.Count + ((long)Count * OverheadBytes);

    public ReadOnlySpan<byte> this[int number] =>
        _keys.Span[(number == 0 ? 0 : _ends[number - 1]).._ends[number]];

    /// <summary>Returns the number of a key. A new key gets the previous <see cref="Count"/>.</summary>
    public int NumberOf(ReadOnlySpan<byte> key)
    {
        var tag = TagOf(key);
        var slots = _slots.Span;
        for (var index = (int)Mix(tag ^ Seed); ; index++)
        {
            ref var slot = ref slots[index & (slots.Length - 1)];
            if (slot.Size == 0)
            {
                slot = new(tag, key.Length + 1, Count);
                return Add(key);
            }

            if (
                slot.Tag == tag
                && slot.Size == key.Length + 1
                && (key.Length <= sizeof(ulong) || key.SequenceEqual(this[slot.Number]))
            )
            {
                return slot.Number;
            }
        }
    }

    public void Clear()
    {
        _keys.Clear();
        _ends.Clear();
        _slots.Span.Clear();
    }

    public void Dispose()
    {
        _keys.Dispose();
        _ends.Dispose();
        _slots.Dispose();
    }

    /// <summary>Returns a hash, or all bytes of a short key, which saves a comparison.</summary>
    private static ulong TagOf(ReadOnlySpan<byte> key)
    {
        if (key.Length < sizeof(uint))
        {
            return key.IsEmpty ? 0 : (ulong)(key[0] | (key[key.Length / 2] << 8) | (key[^1] << 16));
        }

        if (key.Length <= sizeof(ulong))
        {
            ulong last = MemoryMarshal.Read<uint>(key[^sizeof(uint)..]);
            return (last << 32) | MemoryMarshal.Read<uint>(key);
        }

        var hash = Seed;
        for (var rest = key; rest.Length > sizeof(ulong); rest = rest[sizeof(ulong)..])
        {
            hash = Mix(hash ^ MemoryMarshal.Read<ulong>(rest));
        }

        return hash ^ MemoryMarshal.Read<ulong>(key[^sizeof(ulong)..]);
    }

    private static ulong Mix(ulong value) =>
        Math.BigMul(value, 0x9E3779B97F4A7C15, out var low) ^ low;

    private static PooledList<Slot> NewSlots(int count)
    {
        var slots = new PooledList<Slot>();
        slots.Append(count).Clear();
        return slots;
    }

    private int Add(ReadOnlySpan<byte> key)
    {
        _keys.AddRange(key);
        _ends.Add(_keys.Count);
        if (Count > _slots.Count / 2)
        {
            Grow();
        }

        return Count - 1;
    }

    private void Grow()
    {
        using var former = _slots;
        _slots = NewSlots(former.Count * 2);
        var slots = _slots.Span;
        foreach (var slot in former.Span)
        {
            if (slot.Size == 0)
            {
                continue;
            }

            var index = (int)Mix(slot.Tag ^ Seed);
            while (slots[index & (slots.Length - 1)].Size != 0)
            {
                index++;
            }

            slots[index & (slots.Length - 1)] = slot;
        }
    }

    /// <param name="Tag">See <see cref="TagOf"/>.</param>
    /// <param name="Size">Length of the key plus 1. 0 if the slot is free.</param>
    /// <param name="Number">Number of the key.</param>
    private readonly record struct Slot(ulong Tag, int Size, int Number);
}
