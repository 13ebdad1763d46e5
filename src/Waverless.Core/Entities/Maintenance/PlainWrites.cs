using System.Buffers;
using Waverless.Apps;
using Waverless.Entities.Keys;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Entities.Maintenance;

/// <summary>Finds writes that would change an entity without its index entries.</summary>
internal static class PlainWrites
{
    /// <summary>Returns whether a batch changes a key that can belong to an indexed entity.</summary>
    public static bool NeedCheck(CommitPipeline commits, string app, KvBatch batch) =>
        FindChanges(commits, app, batch) is not null;

    /// <summary>Returns why a batch must not commit, or null. The writer is null for host code.</summary>
    public static async ValueTask<string?> FindErrorAsync(
        CommitPipeline commits,
        string app,
        KvBatch batch,
        DeployedFunction? writer,
        CancellationToken ct
    )
    {
        foreach (var (owner, prefix, kind, change) in FindChanges(commits, app, batch) ?? [])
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
                writer?.Capabilities.Check(state.Span, KeyOperations.Set, default).Allowed == true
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

    private static List<(string, byte[], EntityKind, KvEntry)>? FindChanges(
        CommitPipeline commits,
        string app,
        KvBatch batch
    )
    {
        if (batch.MaintainsIndexes || commits.GuardedEntities is not { HasIndexes: true } catalog)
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
                    ? CompartmentKeys.Local(stored)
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
