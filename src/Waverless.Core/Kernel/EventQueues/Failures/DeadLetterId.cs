using System.Globalization;
using System.Numerics;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Identifies a dead letter or parked event on its node.</summary>
/// <param name="Partition">Partition that contains the event.</param>
/// <param name="Function">Name of the function that failed, within the partition's app.</param>
/// <param name="Priority">Priority of the event.</param>
/// <param name="Revision">
/// Revision number of the commit that created the event in this partition.
/// </param>
/// <param name="Ordinal">Zero-based index of the event in that commit.</param>
public readonly record struct DeadLetterId(
    PartitionId Partition,
    string Function,
    byte Priority,
    ulong Revision,
    int Ordinal
)
{
    private const int PartsCount = 6;

    /// <summary>Address of the function that failed.</summary>
    public FunctionAddress Address => new(Partition.App, Function);

    internal EventPosition Position => new(0, Priority, Revision, Ordinal);

    /// <summary>
    /// Parses an id in the format of <see cref="ToString"/>. Returns false if the text is invalid.
    /// </summary>
    /// <param name="text">Text to parse.</param>
    /// <param name="id">The parsed id. The default value if the text is invalid.</param>
    public static bool TryParse(string? text, out DeadLetterId id)
    {
        id = default;
        var parts = text?.Split(':') ?? [];
        if (
            parts.Length != PartsCount
            || parts[0].Length == 0
            || parts[2].Length == 0
            || !Number<ushort>(parts[1], out var partition)
            || partition >= PartitionId.CountMax
            || !Number<byte>(parts[3], out var priority)
            || !Number<ulong>(parts[4], out var revision)
            || !Number<int>(parts[5], out var ordinal)
        )
        {
            return false;
        }

        var home = new PartitionId(parts[0], partition);
        id = new DeadLetterId(home, parts[2], priority, revision, ordinal);
        return true;
    }

    /// <summary>Returns <c>app:partition:function:priority:revision:ordinal</c>.</summary>
    public override string ToString() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Partition.App}:{Partition.Number}:{Function}:{Priority}:{Revision}:{Ordinal}"
        );

    /// <summary>
    /// Compares two ids in list order: by app, partition, function, priority, revision and ordinal.
    /// </summary>
    internal int CompareTo(DeadLetterId other)
    {
        var order = string.CompareOrdinal(Partition.App, other.Partition.App);
        order = order != 0 ? order : Partition.Number.CompareTo(other.Partition.Number);
        order = order != 0 ? order : string.CompareOrdinal(Function, other.Function);
        order = order != 0 ? order : Priority.CompareTo(other.Priority);
        order = order != 0 ? order : Revision.CompareTo(other.Revision);
        return order != 0 ? order : Ordinal.CompareTo(other.Ordinal);
    }

    internal static IComparer<DeadLetterId> Order { get; } =
        Comparer<DeadLetterId>.Create((one, other) => one.CompareTo(other));

    internal static DeadLetterId Of(PartitionId home, string function, EventPosition position) =>
        new(home, function, position.Priority, position.Revision, position.Ordinal);

    private static bool Number<T>(string text, out T number)
        where T : INumberBase<T> =>
        T.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number!);
}
