namespace Waverless.Functions;

/// <summary>Range, order and limit of a scan.</summary>
public sealed class ScanOptions
{
    /// <summary>
    /// End of the range. The scan reads all keys from its first key to before this key. Null to
    /// read all keys that start with the first key. Default: null.
    /// </summary>
    public KvKey? To { get; init; }

    /// <summary>Whether to read the keys in descending order. Default: false.</summary>
    public bool Reverse { get; init; }

    /// <summary>Whether to load no values. The entries then have empty values. Default: false.</summary>
    public bool KeysOnly { get; init; }

    /// <summary>Maximum number of entries. Default: no limit.</summary>
    public int Limit { get; init; } = int.MaxValue;
}
