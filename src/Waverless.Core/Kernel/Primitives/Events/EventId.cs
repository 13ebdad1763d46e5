using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Identifies an event by the commit that created it. The id never changes.</summary>
/// <param name="Source">Partition of the commit that created the event.</param>
/// <param name="Revision">Revision number of that commit.</param>
/// <param name="Ordinal">Zero-based index of the event in that commit.</param>
public readonly record struct EventId(PartitionId Source, ulong Revision, int Ordinal)
{
    /// <summary>Returns <c>app#partition/revision.ordinal</c>.</summary>
    public override string ToString() => $"{Source}/{Revision}.{Ordinal}";
}
