namespace Waverless.Kv;

/// <summary>
/// Identifies a partition, a part of an app's keys and events. Commits are atomic and ordered
/// within one partition, and each partition is owned by one node. By default, an app has only
/// partition 0.
/// </summary>
/// <param name="App">Name of the app.</param>
/// <param name="Number">Number of the partition, from 0 to 255.</param>
public readonly record struct PartitionId(string App, int Number)
{
    /// <summary>Maximum number of partitions of an app.</summary>
    public const int CountMax = 256;

    /// <summary>
    /// The reserved app whose partition 0 holds the metadata of a cluster.
    /// </summary>
    internal const string MetadataApp = "_waverless";

    /// <summary>
    /// Epoch of the app's layout that selected this partition. The store rejects a read or commit if
    /// the app has been repartitioned since. 0 if no layout selected the partition. Not compared.
    /// </summary>
    internal uint Epoch { get; init; }

    /// <summary>
    /// Highest epoch of an app that has no partition keys in its code and has never been repartitioned. A
    /// node that lacks an app uses it, so the store rejects that node if the data can be anywhere.
    /// </summary>
    internal const uint PlainEpoch = 2;

    /// <summary>Returns whether both ids have the same app and number.</summary>
    /// <param name="other">The other id.</param>
    public bool Equals(PartitionId other) => Number == other.Number && App == other.App;

    /// <summary>
    /// Returns a hash code that is the same in each process, so that a simulation enumerates partitions in
    /// the same order whenever it runs.
    /// </summary>
    public override int GetHashCode()
    {
        var hash = 0;
        foreach (var letter in App.AsSpan())
        {
            hash = (hash * 31) + letter;
        }

        return (hash * 257) + Number;
    }

    /// <summary>Returns <c>app#number</c>, the format used in error messages and logs.</summary>
    public override string ToString() => $"{App}#{Number}";
}
