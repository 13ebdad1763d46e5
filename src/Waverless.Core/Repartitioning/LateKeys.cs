using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>Repeats a survey after a rolling update, because the old version still writes.</summary>
internal sealed class LateKeys(LayoutParts parts, LayoutStore store)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    /// <summary>Reports the keys that are stored without the rules that a layout has got.</summary>
    public void WatchRules(PartitionLayout before, PartitionLayout after) =>
        Watch(
            "partitions",
            async app =>
                await after
                    .Rules.Except(before.Rules)
                    .ToAsyncEnumerable()
                    .SelectMany(rule =>
                        store.AllAsync(
                            0,
                            KeyArea.Data,
                            KvRange.Prefix(new(rule.Pattern.LiteralPrefix.ToArray()))
                        )
                    )
                    .Where(entry => app.Partitions.PartitionOf(entry.Key.Span) != 0)
                    .Select(entry => KeyText.Format(entry.Key.Span))
                    .FirstOrDefaultAsync()
                    is { } key
                    ? $"An earlier version has stored the key {key} in partition 0. "
                        + "Deploy the app with 1 partition, and afterwards with its present number"
                    : null
        );

    /// <summary>Reports the keys that have no tenant and are not shared.</summary>
    public void WatchTenants() =>
        Watch(
            "tenants",
            async app =>
                app.KeyClasses is not null
                && await new TenantSurvey(store, app.Manifest).FindOrphanAsync(0) is { } key
                    ? $"An earlier version has stored the key {key} without a tenant. Share the key, or "
                        + "move it below '~tenant/TENANT/' with the management API"
                    : null
        );

    private void Watch(string topic, Func<DeployedApp, Task<string?>> survey)
    {
        if (parts.Events.HasOtherVersions(store.App))
        {
            parts.Tasks.Start(() => RunAsync($"{store.App} ({topic})", survey));
        }
    }

    private async Task RunAsync(string subject, Func<DeployedApp, Task<string?>> survey)
    {
        while (
            !parts.Tasks.IsStopping
            && parts.Events.Catalog.Current.Apps.TryGetValue(store.App, out var app)
        )
        {
            var delay = PollInterval;
            try
            {
                if (!parts.Events.HasOtherVersions(store.App) && !app.LayoutGate.IsChanging)
                {
                    if (await survey(app) is not { } error)
                    {
                        break;
                    }

                    parts.Tasks.Health.Fail(WorkKind.KeySurvey, subject, error);
                    delay *= 12;
                }
            }
            catch (StorageException)
            {
                // The partition reports its own failure.
            }

            await parts.Tasks.DelayAsync(delay);
        }

        parts.Tasks.Health.Clear(WorkKind.KeySurvey, subject);
    }
}
