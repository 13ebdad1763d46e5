using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Says where the bytes of a part are, and what they mean. Part of the stored format.</summary>
internal sealed record PartPlace
{
    /// <summary>Name of the source, as the function receives it.</summary>
    public required string Source { get; init; }

    /// <summary>Position of the first record in the decoded source, as the function receives it.</summary>
    public long Offset { get; init; }

    public InputFormat Format { get; init; }

    /// <summary>The separator of the fields in CSV.</summary>
    public byte Separator { get; init; }

    /// <summary>The source of which the part is a range. Null if the part is a blob of its own.</summary>
    public StoredSource? Stored { get; init; }

    /// <summary>Position of the range in the bytes of <see cref="Stored"/>.</summary>
    public long Start { get; init; }

    /// <summary>The header that precedes the range. Null if there is none.</summary>
    public byte[]? Header { get; init; }

    /// <summary>Returns the key of a part that is a blob of its own.</summary>
    public static KvKey KeyOf(StageTask task) => KvKey.FromString($"{SplitKeys.Marker(task)}/part");
}
