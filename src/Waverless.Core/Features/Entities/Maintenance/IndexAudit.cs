using System.Buffers;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Entities.Storing;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Entities.Maintenance;

/// <summary>Compares the complete indexes of an app with its entities.</summary>
/// <remarks>
/// Without the entity type, the audit finds surplus and outdated entries, and counts missing ones. With
/// the type, it also checks the position of each entry and names the entities that lack one.
/// </remarks>
/// <param name="snapshot">Snapshot of a partition.</param>
/// <param name="place">Layout of the app, and number of the partition.</param>
/// <param name="kinds">The entity types of the app.</param>
/// <param name="report">Receives the description of each defect.</param>
/// <param name="ct">Cancels the audit.</param>
internal sealed class IndexAudit(
    IReadSnapshot snapshot,
    (KeyPartitioner Layout, int Number) place,
    AppEntities kinds,
    Action<string> report,
    CancellationToken ct
) : IEntityStore
{
    public (KeyPartitioner Layout, int Number) Place => place;

    /// <summary>Prefix of the audited tenant. Empty for the keys without a prefix.</summary>
    private string Prefix { get; init; } = "";

    /// <summary>Audits the indexes of each tenant's private entities.</summary>
    public async ValueTask RunForTenantsAsync()
    {
        foreach (
            var tenant in await TenantDirectory.ListAsync([PartitionRule.OfTenants], ScanAsync)
        )
        {
            await new IndexAudit(snapshot, place, kinds, report, ct)
            {
                Prefix = $"{TenantKeys.Prefix}{tenant}/",
            }.RunAsync();
        }
    }

    public async ValueTask RunAsync()
    {
        foreach (var area in await IndexArea.FindAsync(this, KvRange.Prefix(IndexKeys.Prefix)))
        {
            var state = await IndexState.ReadAsync(this, area.StateKey);
            foreach (var index in state.Indexes.Where(state.Contains))
            {
                await CheckAsync(area, state, index);
            }
        }
    }

    public async ValueTask<KvEntry?> GetAsync(KvKey key)
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await snapshot.GetAsync(ToStored(key), KeyArea.Data, into, ct);
        return read.Found
            ? new KvEntry(key, into.WrittenMemory, read.Number, read.DeadlineMs)
            : null;
    }

    public async ValueTask<KvPage> ScanAsync(KvRange range)
    {
        ct.ThrowIfCancellationRequested();
        var found = await new OwnedScan(
            place.Layout,
            place.Number,
            page => snapshot.ScanAsync(page, KeyArea.Data, ct)
        ).ReadAsync(range with { From = ToStored(range.From), To = ToStored(range.To) });
        return new(
            [.. found.Entries.Select(entry => entry with { Key = ToLocal(entry.Key) })],
            found.Next is { } next ? ToLocal(next) : found.Next
        );
    }

    public ValueTask<CommitResult> CommitAsync(KvBatch batch) =>
        throw new NotSupportedException("An audit only reads.");

    private KvKey ToStored(KvKey key) =>
        new((byte[])[.. KvKey.FromString(Prefix).Span, .. key.Span]);

    private KvKey ToLocal(KvKey key) => new(key.Utf8[Prefix.Length..]);

    private async ValueTask CheckAsync(IndexArea area, IndexState state, string index)
    {
        // The descriptions name entities, because the keys of entries contain indexed values.
        void Report(string defect) =>
            report(
                $"the index {index} of '{area.Pattern}' {defect}; to rebuild the index, set "
                    + $"'{Prefix}{area.StateKey}' to an empty value"
            );

        var kind = kinds.Find(area.Prefix);
        var position = kind?.Indexes.ToList().FindIndex(own => CanRead(own, state, index)) ?? -1;
        KvKey? ExpectedEntry(KvEntry entity) =>
            position < 0 ? null : kind!.FindIndexKeys(entity, out _)?[position];

        // Entities without an expected entry, minus the entries of such entities.
        var missing = 0L;
        var range = area.RangeOf(index);
        var values = index.Count(character => character == '+') + 1;
        await foreach (var entry in this.ScanAllAsync(range))
        {
            var key = new KvKey(
                IndexValue.Skip(entry.Key.Span[range.From.Span.Length..], values).ToArray()
            );
            if (await GetAsync(key) is not { } entity)
            {
                Report($"contains '{key}', which does not exist");
                continue;
            }

            var expected = ExpectedEntry(entity);
            if (!entity.Value.Span.SequenceEqual(entry.Value.Span))
            {
                Report($"contains an outdated copy of '{key}'");
            }
            else if (expected is { } right && right != entry.Key)
            {
                Report($"contains '{key}' under the wrong values");
            }

            missing -= expected is null && IsCounted(area, entity) ? 1 : 0;
        }

        var entities = KvRange.Prefix(new KvKey(area.Pattern.LiteralPrefix.ToArray()));
        await foreach (var entity in this.ScanAllAsync(entities))
        {
            if (!area.Pattern.Matches(entity.Key.Span))
            {
                continue;
            }

            if (ExpectedEntry(entity) is not { } expected)
            {
                missing += IsCounted(area, entity) ? 1 : 0;
            }
            else if (await GetAsync(expected) is null)
            {
                Report($"lacks '{entity.Key}'");
            }
        }

        if (missing != 0)
        {
            Report(missing > 0 ? $"lacks entries: {missing}" : $"has surplus entries: {-missing}");
        }
    }

    private static bool CanRead(IndexEncoding own, IndexState state, string index) =>
        own.Index == index
        && (state.EncodingOf(index) ?? own).Merge(own, isSampled: false) is not null;

    private static bool IsCounted(IndexArea area, KvEntry entry) =>
        KeyOwnership.ContainsKeyParts(area.Pattern, entry);
}
