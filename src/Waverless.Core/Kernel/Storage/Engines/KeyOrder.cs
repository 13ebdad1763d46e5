namespace Waverless.Kv;

/// <summary>Compares keys byte by byte, which is also the order of the keys in the store.</summary>
internal sealed class KeyOrder : IComparer<KvKey>
{
    public static KeyOrder Instance { get; } = new();

    public int Compare(KvKey x, KvKey y) => x.Span.SequenceCompareTo(y.Span);
}
