using System.Buffers;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Entities.Maintenance;
using Waverless.Entities.Storing;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Entities;

/// <summary>Access to entities from a function.</summary>
internal sealed class FunctionEntityStore(FunctionContext context) : IEntitySource
{
    /// <summary>False if the scans of its partitions serve code that reads plain keys.</summary>
    public bool IsOfEntities { get; init; } = true;

    public string? PartitionKey => context.Call.PartitionKey;

    public TenantView? Tenant => (TenantView?)(context.Host as INodeHost)?.KeyView;

    public Gate ChangeLock => context.Gate.SequenceLock;

    public AppEntities? Entities => context.Resources.Environment.Entities?.Of(context.Address.App);

    public void CheckKeyKind(KeyPattern entities, string type, string property)
    {
        if (context.Call is not { App: { Manifest.Tenancy: null } app } call)
        {
            return;
        }

        if (
            call.CurrentBaggage[BaggageTag.FormerKey] == PartitionKey
            && app.Partitions.Former.Any(former =>
                former.Replaced.Any(rule => rule.Pattern.Intersects(entities))
            )
        )
        {
            throw new InvalidOperationException(
                $"'{context.Address}' has a partition key from before {type} was partitioned by {property}. "
                    + $"Add Where({type}.By.{property} == ...) or AcrossPartitions() to the query."
            );
        }

        // An atomic function writes only data of its own key, so a write declares that the kinds are equal.
        var function = call.Function;
        var names =
            function.PartitionBy is null && FindTriggerKeyName() is { } trigger
                ? [trigger]
                : call.Deployed!.KeyNames;
        if (
            Array.Find(names, one => !one.Equals(property, StringComparison.OrdinalIgnoreCase))
                is not { } name
            || (
                function.Commit != CommitMode.Immediate
                && function.WrittenPatterns.Contains(entities)
            )
        )
        {
            return;
        }

        var message =
            $"'{context.Address}' {(names is [_] ? "has" : "can inherit")} the partition key '{name}', but "
            + $"queries {type}, which is partitioned by {property}. Add Where({type}.By.{property} == ...) "
            + $"or AcrossPartitions(), or partition the function by '{property}'.";
        throw new InvalidOperationException(message);
    }

    public ValueTask<KvEntry?> GetAsync(KvKey key) => context.GetAsync(key);

    public async ValueTask<bool> HasUnseenValueAsync(KvKey key)
    {
        if (
            context.TriggerValue is not { IsCaptured: true } value
            || value.Key != key
            || value.DeletesNewer
            || context.Host is not InvocationHost { Run: var run }
        )
        {
            return false;
        }

        var seen = run.OwnKey;
        if (
            await context.GetAsync(key) is not { } stored
            || stored.Number == seen.Number
            || OwnRevision.Stored(stored.Number) == 0
            || value.IsKnown(isFound: true, stored.Value.Span)
        )
        {
            return false;
        }

        // The function's code has still not read this revision.
        run.OwnKey = seen;
        return true;
    }

    public ValueTask<AppLayouts> GetLayoutsAsync()
    {
        context.Gate.Begin(context.Address);
        try
        {
            return new(
                Tenant?.VisibleLayouts
                    ?? (context.Host as INodeHost)?.Layouts
                    ?? AppLayouts.Of(null)
            );
        }
        finally
        {
            context.Gate.End();
        }
    }

    public IEntityStore Open(KeyPartitioner layout, int number, bool isDetached = false) =>
        new Partition(
            context,
            layout,
            number,
            Tenant is not { Caller.IsAcross: false }
                && (isDetached || number != context.Call.Home.Number),
            IsOfEntities
        );

    private string? FindTriggerKeyName() =>
        context.Input.Event is { LocalKey: var key } cause && cause.Kind.IsKeyChange()
            ? context
                .Call.App?.Manifest.EntityKeys.FirstOrDefault(one => one.Pattern.Matches(key.Span))
                .Name
            : null;

    private sealed class Partition(
        FunctionContext context,
        KeyPartitioner layout,
        int number,
        bool isDetached,
        bool isOfEntities
    ) : IEntityStore
    {
        public (KeyPartitioner Layout, int Number) Place => (layout, number);

        public ValueTask<KvEntry?> GetAsync(KvKey key) =>
            isDetached && context.Host is INodeHost host
                ? GetDetachedAsync(host, key)
                : context.GetAsync(key);

        public async ValueTask<bool> ContainsAsync(KvKey key) =>
            (
                context.Services.GetKeyedService<IKvStore>(context.Address.App) is { } committed
                && await (
                    (committed as IIndexingStore)?.OutsideTransaction() ?? committed
                ).GetAsync(key)
                    is not null
            ) || await GetAsync(key) is not null;

        public bool IsFrozen(KeyPattern pattern) =>
            !isDetached
            && context.Host is INodeHost { HasUsedStore: true } host
            && (
                (TenantView?)host.KeyView is not { } view
                || (view.Classes.Of(pattern) == KeyClass.Shared)
                    == (context.Call.PartitionKey is null)
            )
            && !context.Call.Function.WrittenPatterns.Any(pattern.Intersects);

        public ValueTask<KvPage> ScanAsync(KvRange range) =>
            context.Host is not INodeHost ? context.ScanAsync(range.InPages())
            : layout.Count == 1 ? ScanStoredAsync(range)
            : new OwnedScan(layout, number, ScanStoredAsync).ReadAsync(range);

        public ValueTask<CommitResult> CommitAsync(KvBatch batch)
        {
            batch.MaintainsIndexes = true;
            return context.CommitAsync(batch);
        }

        public void RequestBuild(EntityKind kind) =>
            context
                .Services.GetService<EntityCatalog>()
                ?.Of(context.Address.App)
                .RequestBuild(kind);

        private async ValueTask<KvEntry?> GetDetachedAsync(INodeHost host, KvKey key)
        {
            var into = new ArrayBufferWriter<byte>();
            var read = await ReadAsync(ct =>
                host.GetDetachedAsync(layout.IdOf(number), key, into, ct)
            );
            return read.Found
                ? new KvEntry(key, into.WrittenMemory, read.Number, read.DeadlineMs)
                : null;
        }

        private ValueTask<KvPage> ScanStoredAsync(KvRange range) =>
            ReadAsync(ct =>
                ((INodeHost)context.Host).ScanAsync(
                    layout.IdOf(number),
                    range with
                    {
                        IsOfEntities = isOfEntities,
                    },
                    isDetached,
                    ct
                )
            );

        /// <summary>Starts reads one after the other. Reads outside the transaction can overlap.</summary>
        private async ValueTask<TResult> ReadAsync<TResult>(
            Func<CancellationToken, ValueTask<TResult>> read
        )
        {
            await context.BeginConcurrentAsync();
            try
            {
                ValueTask<TResult> reading;
                try
                {
                    reading = read(context.Resources.WaitToken);
                    if (!isDetached)
                    {
                        return await reading;
                    }
                }
                finally
                {
                    context.Gate.Leave();
                }

                return await reading;
            }
            finally
            {
                context.Gate.End();
            }
        }
    }
}
