using System.Runtime.InteropServices;

namespace Waverless.Events;

/// <summary>A set of ids in which 64 consecutive revisions share an entry. Not thread-safe.</summary>
internal sealed class EventIdSet
{
    private readonly Dictionary<EventId, ulong> _bits = [];

    public int Count { get; private set; }

    public bool Contains(in EventId id) =>
        _bits.TryGetValue(GroupOf(id), out var bits) && (bits & BitOf(id)) != 0;

    public void Add(in EventId id)
    {
        ref var bits = ref CollectionsMarshal.GetValueRefOrAddDefault(_bits, GroupOf(id), out _);
        Count += (bits & BitOf(id)) == 0 ? 1 : 0;
        bits |= BitOf(id);
    }

    private static EventId GroupOf(in EventId id) => id with { Revision = id.Revision / 64 };

    private static ulong BitOf(in EventId id) => 1UL << (int)(id.Revision % 64);
}
