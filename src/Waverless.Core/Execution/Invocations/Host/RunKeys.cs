using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Tenancy;

namespace Waverless.Invocations;

/// <summary>Translates a run's keys, also those of other apps, with a <see cref="TenantView"/>.</summary>
internal static class RunKeys
{
    /// <summary>Returns null for an app without tenants.</summary>
    public static TenantView? ViewOf(this InvocationRun run, string app) =>
        run.Commits.Contexts.Tenants is { } settings
            ? TenantView.Of(settings, run.Catalog, app, CallerOf(run), isOfRun: true)
            : null;

    public static KvKey ToStored(
        this InvocationRun run,
        KvKey key,
        bool isWrite = false,
        bool isOfEntities = false
    ) => run.IfOpen(Translate(run, key, isWrite, isOfEntities));

    /// <summary>Returns a stored key, unless its app or its tenant is closed.</summary>
    public static KvKey IfOpen(this InvocationRun run, KvKey key) =>
        run.Commits.Lockouts.WereUsed
        && run.Commits.Locate(run.Call.Address.App, key) is var (partition, local)
        && run.Commits.FindLockout(partition.App, local.Span) is { } reason
            ? throw new InvocationRefusedException(InvocationStatus.Unavailable, reason)
            : key;

    private static KvKey Translate(InvocationRun run, KvKey key, bool isWrite, bool isOfEntities)
    {
        if (
            run.Commits.Contexts.Tenants is null
            || !QualifiedKey.TrySplit(key.Span, out var other, out var rest)
        )
        {
            return key;
        }

        var app = other.IsEmpty ? run.Call.Address.App : Encoding.UTF8.GetString(other);
        return run.ViewOf(app)?.ToStored(new(key.Utf8[^rest.Length..]), isWrite, isOfEntities)
                is not { } stored
                ? key
            : other.IsEmpty ? stored
            : new(QualifiedKey.Of(app, stored.Span));
    }

    public static KvBatch ToStored(this InvocationRun run, KvBatch batch) =>
        run.Commits.Contexts.Tenants is null ? batch : Translate(run, batch);

    public static ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        InvocationRun run,
        IReadOnlyCollection<KvKey> keys,
        Action<int>? onRead,
        CancellationToken ct
    ) =>
        TenantView.GetManyAsync(
            keys,
            key => run.ToStored(key),
            all => new InvocationReads(run).GetManyAsync(all, onRead, ct)
        );

    private static KvBatch Translate(InvocationRun run, KvBatch batch) =>
        batch.WithKeys(key => run.ToStored(key, isWrite: true, batch.MaintainsIndexes));

    // Only a run without a tenant can select one with a scope.
    private static AmbientCompartment CallerOf(InvocationRun run) =>
        run.Call.Compartment is { } own ? new(own)
        : run.Ambient is { HasSelection: true }
            ? AmbientCompartment.As(run.Commits.Contexts.Tenants!.IdType)
        : new(
            null,
            run.Call.Function.Tenants == TenantMode.Across ? CompartmentAccess.Across : default
        );
}
