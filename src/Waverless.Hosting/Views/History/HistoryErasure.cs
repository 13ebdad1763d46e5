using Waverless.Cluster.Views;
using Waverless.History;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>Erases a key from the history of each node. Only other nodes can request this view.</summary>
internal sealed class HistoryErasure(Node node) : INodeView
{
    public const string ViewName = "history/erase";
    public const string App = "app";
    public const string Key = "key";

    // A scan must not hold up the requests of another node, or fill the thread pool.
    private readonly TaskScheduler _scans =
        new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;

    public string Name => ViewName;

    public bool IsPublic => false;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (node.History is not { } history)
        {
            return default;
        }

        var (app, key) = (query[App]!, new KvKey(Convert.FromHexString(query[Key]!)));
        var users = node.Catalog.Current.AppsWithAccessTo(app, includesHost: true);
        return await RunAsync(
            history,
            () =>
                Task
                    .Factory.StartNew(
                        () => history.EraseAsync(app, key, users),
                        ct,
                        TaskCreationOptions.None,
                        _scans
                    )
                    .Unwrap()
        );
    }

    /// <summary>Changes this node's history, and waits until its failures are in the database.</summary>
    public static async Task<ViewResponse> RunAsync(InvocationHistory history, Func<Task> erase)
    {
        try
        {
            await erase();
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

    private static ViewResponse Failed(string reason) => ViewResponse.Error("unavailable", reason);
}
