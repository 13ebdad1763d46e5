using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>Guards the layout of an app in a custom engine, which cannot repartition data.</summary>
/// <param name="store">The app's data.</param>
/// <param name="known">Has the layouts of earlier releases, which did not store them in the engine.</param>
/// <param name="plugins">Declare the records and checks of features.</param>
internal sealed class FixedLayout(LayoutStore store, IPartitionLayouts known, Plugins plugins)
{
    // Stored in the engine, because its data can outlive the node's folder.
    private static readonly KvKey Key = "layout/fixed";

    /// <inheritdoc cref="IDataCheck.CheckAsync"/>
    public async ValueTask CheckAsync(AppManifest next)
    {
        if (await FindMisplacedAsync(next) is { } what)
        {
            throw new AppRejectedException(
                next.Name,
                AppRejectionCode.ManifestInvalid,
                [
                    $"{what} was stored with other partition settings, "
                        + $"and {store.Engine.GetType().Name} cannot repartition data. Keep the old "
                        + "settings, or deploy the new version under another app name.",
                ]
            );
        }
    }

    /// <inheritdoc cref="IDataCheck.PrepareAsync"/>
    public async ValueTask PrepareAsync(DeployedApp app)
    {
        if (await store.ReadPlanAsync() is { } plan)
        {
            app.Partitions = plan.ToPartitioner(store.App);
            return;
        }

        var (layout, stored) = (PartitionLayout.Of(app.Manifest), await ReadAsync());
        foreach (
            var check in plugins
                .Of<IVersionCheck>()
                .Where(one => one.IsNeeded(app.Manifest, stored))
        )
        {
            await check.CheckAsync(store, app.Manifest, stored, isDeployed: true);
        }

        if (!layout.IsSameAs(stored ?? PartitionLayout.Single))
        {
            var commit = new Commit();
            commit.Put(Key.Span, LayoutPlan.First(layout).Encode(), KeyArea.System);
            await store.CommitAsync(0, commit);
        }

        if (!layout.IsSameAs(known.Find(store.App) ?? PartitionLayout.Single))
        {
            known.Save(store.App, layout);
        }
    }

    private async Task<PartitionLayout?> ReadAsync() =>
        await store.GetAsync(0, KeyArea.System, Key) is { } entry
            ? LayoutPlan.Decode(entry).Layout
            : null;

    /// <summary>Describes data that the version would not find. Null if there is none.</summary>
    private async Task<string?> FindMisplacedAsync(AppManifest next)
    {
        // A plan exists if the engine wraps a built-in one that a node has used directly.
        if (await store.ReadPlanAsync() is { } plan)
        {
            return plan.Step == LayoutStep.None && plan.Layout.IsSameAs(plan.Layout.NeededBy(next))
                ? null
                : "The app's data";
        }

        var before = await ReadAsync() ?? known.Find(store.App) ?? PartitionLayout.Single;
        var after = PartitionLayout.Of(next);
        var survey = new LayoutSurvey(store);
        if (await survey.FindMovingAsync(before, after) is { } key)
        {
            return $"The key '{KvRejection.FormatKey(key.Span)}'";
        }

        var movesWork = (before.Count, before.IsKeyed) != (after.Count, after.IsKeyed);
        for (var partition = 0; movesWork && partition < before.Count; partition++)
        {
            if (await survey.FindPlacedAsync(plugins, partition, canBeKeyed: true) is { } kind)
            {
                return kind.Title;
            }

            foreach (var state in Enum.GetValues<EventState>())
            {
                if (
                    await store.Engine.ReadEventFunctionsAsync(
                        store.IdOf(partition),
                        state,
                        default
                    )
                    is not []
                )
                {
                    return state == EventState.Dead ? "A dead letter" : "An event";
                }
            }
        }

        return null;
    }
}
