using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>A <see cref="RecordKind"/> of empty records that start work when they expire.</summary>
internal interface IRenewableKind : IPlugin
{
    KvKey Prefix { get; }

    /// <summary>Runs before the record is deleted, and again after a crash.</summary>
    /// <returns>A new deadline in Unix milliseconds. Null to delete the record.</returns>
    ValueTask<long?> RenewAsync(PartitionId partition, KvKey key);
}
