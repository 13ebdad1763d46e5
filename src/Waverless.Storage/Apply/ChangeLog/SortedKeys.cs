using Waverless.Kv;

namespace Waverless.Storage.Apply;

/// <summary>Changed keys, against which many ranges are checked.</summary>
internal sealed class SortedKeys(IEnumerable<KvKey> keys)
{
    private readonly KvKey[] _keys = [.. keys.Order(KeyOrder.Instance)];

    /// <summary>Returns whether [from, to) contains a key. An empty end means no upper limit.</summary>
    public bool HasAnyIn(byte[] from, ReadOnlySpan<byte> to)
    {
        var at = Array.BinarySearch(_keys, new KvKey(from), KeyOrder.Instance);
        at = at < 0 ? ~at : at;
        return at < _keys.Length && (to.IsEmpty || _keys[at].Span.SequenceCompareTo(to) < 0);
    }
}
