using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>One key or a range of keys that a transaction has read.</summary>
/// <param name="From">The key, or the start of the range.</param>
/// <param name="To">Exclusive end of the range. Empty for no upper limit, and null for one key.</param>
internal readonly record struct KeyScope(KvKey From, KvKey? To = null)
{
    /// <summary>Returns whether two ranges have a key in common.</summary>
    public bool Overlaps(KeyScope range) =>
        IsBelow(From, range.To!.Value) && IsBelow(range.From, To!.Value);

    private static bool IsBelow(KvKey key, KvKey end) =>
        end.Utf8.IsEmpty || KeyOrder.Instance.Compare(key, end) < 0;
}
