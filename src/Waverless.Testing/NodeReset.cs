using Waverless.Hosting.Exports;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Nodes;

namespace Waverless.Testing;

/// <summary>Deletes the data and work of all apps of a test host.</summary>
internal sealed class NodeReset(Node node, IdleWait idle, IServiceProvider services)
{
    public async Task RunAsync(CancellationToken ct)
    {
        await new ScopeStore(services, default, null, ct).OpenAsync();
        var apps = node
            .Catalog.Current.Apps.Keys.Union(node.Engine.Partitions.Select(one => one.App))
            .Where(app => app != PartitionId.MetadataApp)
            .Select(app => new ScopeStore(services, new(app, null), null, CancellationToken.None))
            .ToList();
        await (node.Parts.Outbox?.DeleteAsync(_ => true, ct) ?? Task.CompletedTask);
        try
        {
            // Closed apps start no work, so that even an endless chain of events ends.
            foreach (var app in apps)
            {
                await app.CloseAsync(LockoutKind.Import);
            }

            await idle.WaitForFunctionsAsync(ct);
            foreach (var app in apps)
            {
                await new ScopeEraser(app).ClearAsync();
            }

            // A delivery that has read its rows before their deletion must end while the apps are closed.
            await (node.Parts.Outbox?.FlushAsync(retries: true, ct) ?? Task.CompletedTask);
            await ClearRulesAsync(ct);
            foreach (
                var function in node.Catalog.Current.Apps.Values.SelectMany(app =>
                    app.Functions.Values
                )
            )
            {
                function.Failures.Clear();
            }
        }
        finally
        {
            foreach (var app in apps.Where(app => app.Lockout is not null))
            {
                await app.ReopenAsync();
            }
        }
    }

    private async Task ClearRulesAsync(CancellationToken ct)
    {
        var store = node.RuleStore;
        foreach (var (scope, _) in store.Rules.All.ToList())
        {
            await store.ChangeAsync(scope, _ => default, ct);
        }

        foreach (var name in store.Rules.Limits.Keys)
        {
            await store.ChangeLimitAsync(name, _ => null, ct);
        }

        foreach (var name in node.Limits.All.Keys)
        {
            await store.ResumeLimitAsync(name, ct);
        }

        if (node.Triggers.ArePaused)
        {
            await node.Triggers.ResumeAsync(ct);
        }
    }
}
