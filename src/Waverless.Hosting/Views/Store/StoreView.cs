using Waverless.Cluster.Views;
using Waverless.Kv;

namespace Waverless.Hosting.Views;

/// <summary>An operation on a node's store, which other nodes can request for an administrator.</summary>
/// <param name="name">Name of the view.</param>
/// <param name="exclusive">Describes an operation that must not run twice at once. Otherwise null.</param>
internal abstract class StoreView(string name, string? exclusive) : INodeView
{
    private int _running;

    public string Name => name;

    public bool IsPublic => false;

    public TimeSpan Timeout => exclusive is null ? TimeSpan.FromMinutes(1) : TimeSpan.FromHours(6);

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        try
        {
            return Interlocked.Increment(ref _running) > 1 && exclusive is not null
                ? ViewResponse.Error(
                    "maintenance_busy",
                    $"{exclusive} is already running. Only one can run at a time."
                )
                : await RunAsync(query, ct);
        }
        catch (StorageException failure)
        {
            return ViewResponse.Error(
                failure.Error switch
                {
                    StorageError.Unavailable => "unavailable",
                    StorageError.Unsupported => "storage_unsupported",
                    _ => "storage_failed",
                },
                failure.Message
            );
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    protected abstract ValueTask<ViewResponse> RunAsync(ViewQuery query, CancellationToken ct);
}
