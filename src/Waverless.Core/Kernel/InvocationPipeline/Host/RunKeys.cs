using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Translates a run's keys, also those of other apps, with an <see cref="IKeyView"/>.</summary>
internal static class RunKeys
{
    public static bool MapsKeys(this InvocationRun run) => MappingOf(run) is not null;

    /// <inheritdoc cref="IKeyMapping.ViewOf" path="/summary"/>
    public static IKeyView? ViewOf(this InvocationRun run, string app) =>
        MappingOf(run)?.ViewOf(run.Catalog, app, run.Call, run.Ambient);

    public static KvKey ToStored(
        this InvocationRun run,
        KvKey key,
        bool isWrite = false,
        bool maintainsIndexes = false
    ) => run.IfOpen(Translate(run, key, isWrite, maintainsIndexes));

    /// <summary>Returns a stored key, unless its app or its tenant is closed.</summary>
    public static KvKey IfOpen(this InvocationRun run, KvKey key) =>
        run.Commits.Lockouts.WereUsed
        && run.Commits.Locate(run.Call.Address.App, key) is var (partition, local)
        && run.Commits.FindLockout(partition.App, local.Span) is { } reason
            ? throw new InvocationRefusedException(InvocationStatus.Unavailable, reason)
            : key;

    private static KvKey Translate(
        InvocationRun run,
        KvKey key,
        bool isWrite,
        bool maintainsIndexes
    )
    {
        if (!run.MapsKeys() || !QualifiedKey.TrySplit(key.Span, out var other, out var rest))
        {
            return key;
        }

        var app = other.IsEmpty ? run.Call.Address.App : Encoding.UTF8.GetString(other);
        var local = new KvKey(key.Utf8[^rest.Length..]);
        if (run.ViewOf(app)?.ToStored(local, isWrite, maintainsIndexes) is not { } stored)
        {
            return key;
        }

        return other.IsEmpty ? stored : new(QualifiedKey.Of(app, stored.Span));
    }

    public static KvBatch ToStored(this InvocationRun run, KvBatch batch) =>
        run.MapsKeys() ? Translate(run, batch) : batch;

    public static ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        InvocationRun run,
        IReadOnlyCollection<KvKey> keys,
        Action<int>? onRead,
        CancellationToken ct
    ) =>
        SnapshotReads.ReadMappedAsync(
            keys,
            key => run.ToStored(key),
            all => new InvocationReads(run).GetManyAsync(all, onRead, ct)
        );

    private static KvBatch Translate(InvocationRun run, KvBatch batch) =>
        batch.WithKeys(
            (run, batch.MaintainsIndexes),
            static (key, by) => by.run.ToStored(key, isWrite: true, by.MaintainsIndexes)
        );

    private static IKeyMapping? MappingOf(InvocationRun run) =>
        run.Commits.Catalog.Plugins.Find<IKeyMapping>();
}
