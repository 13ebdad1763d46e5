using Waverless.Cluster;
using Waverless.Cluster.Views;

namespace Waverless.Hosting.Views;

/// <summary>The calls on this node that a request to any node can cancel by their key.</summary>
internal sealed class OpenCalls : IMergedView
{
    private const string ViewName = "cancel-call";
    private const string KeyArgument = "key";

    private readonly Lock _gate = new();
    private readonly HashSet<Call> _calls = [];

    public string Name => ViewName;

    public bool IsPublic => false;

    public static async Task CancelAsync(NodeViews views, string key, CancellationToken ct) =>
        await views.ReadAsync(ViewName, ViewQuery.Empty.With(KeyArgument, key), ct);

    public IDisposable Add(string key, CancellationTokenSource source)
    {
        var call = new Call(this, key, source);
        lock (_gate)
        {
            _calls.Add(call);
        }

        return call;
    }

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var key = query[KeyArgument];
        Task[] cancellations;
        lock (_gate)
        {
            cancellations =
            [
                .. from call in _calls where call.Key == key select call.Source.CancelAsync(),
            ];
        }

        await Task.WhenAll(cancellations);
        return new("{}"u8.ToArray());
    }

    public ViewResponse Merge(
        IReadOnlyList<(NodeId Node, ViewResponse Report)> reports,
        ViewQuery query,
        uint[]? silent
    ) => reports[0].Report;

    private sealed record Call(OpenCalls Owner, string Key, CancellationTokenSource Source)
        : IDisposable
    {
        public void Dispose()
        {
            lock (Owner._gate)
            {
                Owner._calls.Remove(this);
            }
        }
    }
}
