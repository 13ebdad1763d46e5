using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>Finds out from an app's data which layout the data has, or can have without moving.</summary>
internal sealed class LayoutSurvey(LayoutStore store)
{
    /// <summary>Returns the layout of data for which no layout is stored.</summary>
    /// <param name="plugins">Declare the system records.</param>
    /// <param name="declared">The layout that the app declares.</param>
    /// <param name="others">See <see cref="ILayoutPeers.OtherVersionsOf"/>.</param>
    public async Task<PartitionLayout> InferAsync(
        Plugins plugins,
        PartitionLayout declared,
        IEnumerable<int> others
    )
    {
        // Earlier releases have partitions, but no keyed apps.
        var isSingle = declared.IsKeyed
            ? others.Any()
                || await store.HasAsync(0, KeyArea.Data, default)
                || await FindPlacedAsync(plugins, 0, canBeKeyed: false) is not null
                || await HasEventsAsync(EventState.Ready)
                || await HasEventsAsync(EventState.Due)
                || await HasEventsAsync(EventState.Delayed)
            : others.Contains(1)
                || (
                    (
                        await FindMovingAsync(PartitionLayout.Single, declared) is not null
                        || await HasMovingRecordAsync(
                            plugins,
                            declared.ToPartitioner(store.App, 0, [])
                        )
                    ) && !await IsSpreadAsync(declared.Count)
                );
        return isSingle ? PartitionLayout.Single : declared;
    }

    /// <summary>Adds the rules of a new version to a plan, if no keys exist for them yet.</summary>
    public async Task<LayoutPlan> AmendAsync(LayoutPlan plan, AppManifest version)
    {
        var layout = plan.Layout;
        var added = KeyPartitioner
            .RulesOf(version)
            .Except(layout.Rules)
            .Where(rule => !layout.Rules.Any(rule.ConflictsWith))
            .ToList();
        return added.Count == 0 || await FindMovingAsync(layout, layout.With(added)) is not null
            ? plan
            : await store.SaveAsync(plan with { Layout = layout.With(added) });
    }

    /// <summary>Returns a key that has another partition in the second layout, or null.</summary>
    public async Task<KvKey?> FindMovingAsync(PartitionLayout from, PartitionLayout to)
    {
        var rules = from
            .Rules.Union(to.Rules)
            .Except(from.Count == to.Count ? from.Rules.Intersect(to.Rules) : []);
        foreach (var rule in rules)
        {
            var range = KvRange.Prefix(new KvKey(rule.Pattern.LiteralPrefix.ToArray()));
            for (
                var partition = 0;
                partition < (from.Rules.Contains(rule) ? from.Count : 1);
                partition++
            )
            {
                await foreach (var entry in store.AllAsync(partition, KeyArea.Data, range))
                {
                    if (
                        from.PartitionOf(entry.Key.Span) == partition
                        && to.PartitionOf(entry.Key.Span) != partition
                    )
                    {
                        return entry.Key;
                    }
                }
            }
        }

        return null;
    }

    /// <summary>Returns a kind of stored records that another layout would not find, or null.</summary>
    public async Task<RecordKind?> FindPlacedAsync(Plugins plugins, int partition, bool canBeKeyed)
    {
        foreach (var kind in plugins.Of<RecordKind>())
        {
            foreach (var prefix in kind.PlacedPrefixes(canBeKeyed))
            {
                if (await store.HasAsync(partition, KeyArea.System, prefix))
                {
                    return kind;
                }
            }
        }

        return null;
    }

    private async Task<bool> HasEventsAsync(EventState state) =>
        (await store.Engine.ReadEventFunctionsAsync(store.IdOf(0), state, default)).Count > 0;

    private ValueTask<bool> HasMovingRecordAsync(Plugins plugins, KeyPartitioner to) =>
        plugins
            .Of<IMovableKind>()
            .ToAsyncEnumerable()
            .AnyAsync((kind, _) => kind.HasMovingAsync(store, to));

    private async Task<bool> IsSpreadAsync(int count) =>
        (
            await Enumerable
                .Range(1, count - 1)
                .Select(partition => store.HasAsync(partition, KeyArea.Data, default).AsTask())
                .AllEndedAsync()
        ).Contains(true);
}
