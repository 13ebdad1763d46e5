using Waverless.Apps;
using Waverless.Kv;
using Waverless.Repartitioning;

namespace Waverless.Outputs;

/// <summary>Exports, erases and moves output. An imported or moved head gets a new lease.</summary>
internal sealed class OutputKind()
    : RecordKind(OutputAddress.Prefix, RecordExport.Unordered, null),
        IMovableKind
{
    public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) =>
        owner.Is(OutputAddress.Parse(record.Key).Tenant);

    public override void Import(Commit commit, KvEntry record)
    {
        base.Import(commit, record);
        if (LeaseOf(record.Key) is { } lease)
        {
            commit.PutFor(lease, default, OutputLeases.RecheckMs, KeyArea.System);
        }
    }

    public async ValueTask<IEnumerable<Relocation>> PlaceAsync(
        RecordPlacement placement,
        KvKey key,
        KvEntry? entry
    )
    {
        var home = OutputAddress.Parse(key).HomeIn(placement.Next).Number;
        if (entry is not null && home != placement.At && LeaseOf(key) is { } lease)
        {
            // A copy would miss a lease that has just expired. A lease without records is harmless.
            var commit = LayoutStore.NewCommit();
            commit.PutFor(lease, default, OutputLeases.RecheckMs, KeyArea.System);
            await placement.Store.CommitAsync(home, commit, placement.Plan.Epoch);
        }

        return [placement.To(home, key, entry)];
    }

    public ValueTask<bool> HasMovingAsync(LayoutStore store, KeyPartitioner layout) =>
        store
            .AllAsync(0, KeyArea.System, KvRange.Prefix(Prefix))
            .AnyAsync(record => OutputAddress.Parse(record.Key).HomeIn(layout).Number > 0);

    private static byte[]? LeaseOf(KvKey key) =>
        OutputAddress.Parse(key) is var address && key.Span.SequenceEqual(address.Head)
            ? address.Lease
            : null;
}
