using System.Runtime.InteropServices;

namespace Waverless.Events;

/// <summary>
/// Counts pairs of a hash and a tag, and finds the tags of a hash. A slot has 12 bytes, less than half of a
/// dictionary's entry, because the table can hold the ordering keys of a whole backlog.
/// </summary>
internal sealed class KeyHashTable
{
    private const int CountBits = 12;
    private const uint CountMax = (1 << CountBits) - 1;

    private Slot[] _slots = new Slot[16];
    private int _used;

    public void Add(ulong hash, int tag)
    {
        var index = HomeOf(hash);
        for (; _slots[index].Count > 0; index = After(index))
        {
            if (_slots[index].Is(hash, tag) && _slots[index].Count < CountMax)
            {
                _slots[index].Bits++;
                return;
            }
        }

        _slots[index] = new Slot(hash, ((uint)tag << CountBits) | 1);
        if (++_used > _slots.Length / 8 * 7)
        {
            Resize(_slots.Length / 2 * 3);
        }
    }

    public void Remove(ulong hash, int tag)
    {
        var gap = HomeOf(hash);
        while (_slots[gap].Count > 0 && !_slots[gap].Is(hash, tag))
        {
            gap = After(gap);
        }

        if (_slots[gap].Count == 0 || (--_slots[gap].Bits & CountMax) > 0)
        {
            return;
        }

        // A search ends at an empty slot, so later slots move into the gap.
        for (var index = After(gap); _slots[index].Count > 0; index = After(index))
        {
            var home = HomeOf(_slots[index].Hash);
            if (gap < index ? home <= gap || home > index : home <= gap && home > index)
            {
                (_slots[gap], _slots[index]) = (_slots[index], default);
                gap = index;
            }
        }

        if (--_used < _slots.Length / 8 && _slots.Length > 64)
        {
            Resize(_slots.Length / 4);
        }
    }

    /// <summary>Returns whether one of the tags of a hash meets a condition.</summary>
    public bool Any<TState>(ulong hash, TState state, Func<TState, int, bool> condition)
    {
        for (var index = HomeOf(hash); _slots[index].Count > 0; index = After(index))
        {
            if (_slots[index].Hash == hash && condition(state, _slots[index].Tag))
            {
                return true;
            }
        }

        return false;
    }

    private int HomeOf(ulong hash) => (int)Math.BigMul(hash, (ulong)_slots.Length, out _);

    private int After(int index) => index + 1 == _slots.Length ? 0 : index + 1;

    private void Resize(int length)
    {
        var former = _slots;
        _slots = new Slot[length];
        foreach (var slot in former.Where(slot => slot.Count > 0))
        {
            var index = HomeOf(slot.Hash);
            while (_slots[index].Count > 0)
            {
                index = After(index);
            }

            _slots[index] = slot;
        }
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private record struct Slot(ulong Hash, uint Bits)
    {
        public readonly uint Count => Bits & CountMax;

        public readonly int Tag => (int)(Bits >> CountBits);

        public readonly bool Is(ulong hash, int tag) => Hash == hash && Tag == tag;
    }
}
