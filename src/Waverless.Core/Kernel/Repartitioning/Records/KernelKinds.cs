using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Locks;

namespace Waverless.Repartitioning;

/// <summary>Declares the system records of the kernel.</summary>
internal static class KernelKinds
{
    public static IPlugin[] Create(Plugins plugins) =>
        [
            new BlobKind(),
            new SetKind(),
            new LockKind(),
            new SweepKind(plugins),
            new UnownedKind("call/"),
            new UnownedKind("closed/"),
            new UnownedKind("credit/"),
            new UnownedKind("credit-clock"),
            new UnownedKind("flow/"),
            new UnownedKind("layout/"),
            new UnownedKind("limit-holds"),
            new UnownedKind("move/"),
            new UnownedKind(PayloadKeys.Prefix),
            new UnownedKind("replay-check/"),
            new UnownedKind(RunMarksRecord.Key),
            new UnownedKind("triggers/"),
            new UnownedKind(ObjectKeys.Prefix),
        ];

    private sealed class SetKind()
        : RecordKind(new(SetRecords.Prefix.ToArray()), RecordExport.Unordered, null),
            IMovableKind
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            new(owner.OwnsKey(SetRecords.HomeKeyOf(record.Key).Span));

        public override void Import(Commit commit, KvEntry record) =>
            base.Import(commit, SetRecords.WithoutRevision(record));

        public ValueTask<IEnumerable<Relocation>> PlaceAsync(
            RecordPlacement placement,
            KvKey key,
            KvEntry? entry
        ) => new([placement.To(placement.PartitionOf(SetRecords.HomeKeyOf(key).Span), key, entry)]);
    }

    private sealed class LockKind() : RecordKind(LockRecord.PrefixText, RecordExport.None, null)
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            new(owner.OwnsKey(LockRecord.LockedKeyOf(record.Key.Span)));
    }

    private sealed class SweepKind(Plugins plugins) : RecordKind("sweep/", RecordExport.None, null)
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
            ClaimOf(owner, record.Key.Span);

        public override bool CanEraseDeadline(RecordOwner owner, ReadOnlySpan<byte> key) =>
            ClaimOf(owner, key).IsOwned;

        private RecordClaim ClaimOf(RecordOwner owner, ReadOnlySpan<byte> key) =>
            SweepRequest.Of(key, default)?.Owner is { } name
            && plugins.KindOf(Encoding.UTF8.GetBytes(name)) is { } kind
                ? kind.ClaimOfSweep(owner, name)
                : default;
    }
}
