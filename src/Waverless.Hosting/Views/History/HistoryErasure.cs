using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Compatibility;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>Erases a key from the history of each node. Only other nodes can request this view.</summary>
internal sealed class HistoryErasure(Node node) : IMergedView
{
    private const string ViewName = "history/erase";
    private const string App = "app";
    private const string Key = "key";

    // A scan must not hold up the requests of another node, or fill the thread pool.
    private readonly TaskScheduler _scans =
        new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;

    public string Name => ViewName;

    public bool IsPublic => false;

    // With a database, lost hosts are replaced, so they must not fail all further erasures.
    public bool ReportsDownNodes => node.History?.Shared is not null;

    /// <inheritdoc cref="KeyEraser.EraseHistories"/>
    public static async Task<string?> RequestAsync(
        IServiceProvider services,
        string app,
        KvKey key,
        CancellationToken ct
    )
    {
        var behaviors = services.GetRequiredService<Behaviors>();
        if (behaviors.EraseHistory)
        {
            var query = ViewQuery.Empty.With(App, app).With(Key, Convert.ToHexString(key.Span));
            return (
                await services.GetRequiredService<NodeViews>().ReadAsync(ViewName, query, ct)
            ).Message;
        }

        if (
            behaviors.Traps.IsWatched(nameof(Behaviors.EraseHistory))
            && services.GetRequiredService<Node>().History is { } history
            && (await history.ListAsync(new() { App = app })).Entries.Any(entry =>
                !entry.IsRedacted
            )
        )
        {
            behaviors.Traps.Report(
                nameof(Behaviors.EraseHistory),
                $"The history of app '{app}' can quote the values of an erased key."
            );
        }

        return null;
    }

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (node.History is not { } history)
        {
            return default;
        }

        try
        {
            var (app, key) = (query[App]!, new KvKey(Convert.FromHexString(query[Key]!)));
            var users = SharingRules.UsersOf(app, node.Catalog.Current, includesHost: true);
            await Task
                .Factory.StartNew(
                    () => history.EraseAsync(app, key, users),
                    ct,
                    TaskCreationOptions.None,
                    _scans
                )
                .Unwrap();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return Failed($"A history cannot be changed: {failure.Message}");
        }

        // The requesting node erases the failures in the database next.
        return history.Shared is null || await history.Shared.FlushAsync()
            ? default
            : Failed("A node cannot store its failures in the database.");
    }

    public ViewResponse Merge(
        IReadOnlyList<(NodeId Node, ViewResponse Report)> reports,
        ViewQuery query,
        uint[]? silent
    ) =>
        silent is null
            ? default
            : Failed($"These nodes did not erase their history: {string.Join(", ", silent)}.");

    private static ViewResponse Failed(string reason) => ViewResponse.Error("unavailable", reason);
}
