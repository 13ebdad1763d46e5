namespace Waverless.Kv;

/// <summary>Keys of the records about a partition's objects in a bucket. Part of the disk format.</summary>
internal static class ObjectKeys
{
    /// <summary>Sorts after all other records, because these records outlast the data of an app.</summary>
    public const string Prefix = "~objects/";

    /// <summary>Key of the record with the prefix under which the partition writes and deletes.</summary>
    public static KvKey Home { get; } = Prefix + "home";

    /// <summary>Prefix of the records of the objects that may be unused.</summary>
    public static KvKey Unused { get; } = Prefix + "unused/";

    public static bool Contains(ReadOnlySpan<byte> key) =>
        key.StartsWith(Home.Span[..Prefix.Length]);
}
