namespace Waverless.Kv;

/// <summary>A snapshot whose partition can have another incarnation than the node's store.</summary>
internal interface ISnapshotIncarnation
{
    /// <summary>The <see cref="Revision.Incarnation"/> of the partition.</summary>
    uint Incarnation { get; }
}
