using System.Buffers;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Entities.Maintenance;

/// <summary>Finds writes that would change an entity without its index entries.</summary>
internal sealed class PlainWrites(CommitPipeline commits, EntityCatalog catalog) : IBatchCheck
{
    public bool ReadsData => true;

    public bool IsNeeded(string app, KvBatch batch, Invocation? call) =>
        FindChanges(app, batch) is not null;

    public async ValueTask<string?> FindErrorAsync(
        KvBatch batch,
        BatchWriter writer,
        CancellationToken ct
    )
    {
        foreach (var (owner, prefix, kind, change) in FindChanges(writer.App, batch) ?? [])
        {
            async ValueTask<KvEntry?> ReadAsync(KvKey key)
            {
                var (into, partition) = (
                    new ArrayBufferWriter<byte>(),
                    commits.PartitionOf(owner, [.. prefix, .. change.Key.Span])
                );
                var read = await commits.Engine.GetAsync(
                    partition,
                    new((byte[])[.. prefix, .. key.Span]),
                    default,
                    into,
                    ct
                );
                return read.Found ? new KvEntry(key, into.WrittenMemory, read.Number) : null;
            }

            // The first save creates the indexes. That of the writer itself may not be committed yet.
            KvKey state = kind.Area + IndexKeys.State;
            var hasIndexes =
                writer.Function?.Capabilities.Check(state.Span, KeyOperations.Set, default).Allowed
                    == true
                || await ReadAsync(state) is not null;
            if (
                hasIndexes
                && (
                    !KeyOwnership.CanBeForeign(kind.Pattern, change.Key.Span)
                    || kind.IsEntity(change)
                    || (await ReadAsync(change.Key) is { } stored && kind.IsEntity(stored))
                )
            )
            {
                return $"'{change.Key}' was not changed, because the indexes of {kind.Name} would become "
                    + $"wrong. Use SaveAsync(entity) or DeleteAsync({kind.Name}.KeyOf(...)).";
            }
        }

        return null;
    }

    private List<(string, byte[], EntityKind, KvEntry)>? FindChanges(string app, KvBatch batch)
    {
        if (batch.MaintainsIndexes || !catalog.HasIndexes)
        {
            return null;
        }

        List<(string, byte[], EntityKind, KvEntry)>? found = null;
        var own = catalog.Of(app);
        for (var reader = batch.Commit.Read(); reader.TryRead(out var operation); )
        {
            if (!operation.ChangesData)
            {
                continue;
            }

            var isShared =
                QualifiedKey.TrySplit(operation.Key, out var name, out var rest) && !name.IsEmpty;
            var owner = isShared ? System.Text.Encoding.UTF8.GetString(name) : app;
            var stored = isShared ? rest : operation.Key;
            var key =
                commits.Contexts.Tenants?.Excluded.Contains(owner) == false
                    ? TenantKeys.Local(stored)
                    : stored;
            foreach (var kind in (isShared ? catalog.Find(owner) : own)?.Kinds ?? [])
            {
                if (kind.HasIndexes && kind.Pattern.Matches(key))
                {
                    (found ??= []).Add(
                        (
                            owner,
                            stored[..^key.Length].ToArray(),
                            kind,
                            new(new KvKey(key.ToArray()), operation.Value.ToArray(), 0)
                        )
                    );
                }
            }
        }

        return found;
    }
}
