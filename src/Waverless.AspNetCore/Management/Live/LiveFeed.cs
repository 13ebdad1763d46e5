using System.Threading.Channels;
using Waverless.Cluster.Views;
using Waverless.Concurrency;
using Waverless.Hosting.Api;

namespace Waverless.AspNetCore.Management.Live;

/// <summary>
/// Reads the state of the cluster every 2 s while clients are connected, and sends the state and its
/// changes to all connected clients. Thread-safe.
/// </summary>
internal sealed class LiveFeed(NodeAccess node, TimeProvider time)
{
    /// <summary>
    /// Maximum number of failures sent after each read. If there are more, the latest are sent.
    /// </summary>
    private const int FailuresMax = 20;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Time range of each query for failures. The ranges overlap, because nodes may report failures
    /// late.
    /// </summary>
    private static readonly TimeSpan FailureWindow = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly List<ChannelWriter<ServerEvent>> _listeners = [];
    private bool _isPolling;

    /// <summary>Sends events to one client until <paramref name="ct"/> is cancelled.</summary>
    public async Task FollowAsync(ChannelWriter<ServerEvent> events, CancellationToken ct)
    {
        lock (_lock)
        {
            _listeners.Add(events);
            if (!_isPolling)
            {
                _isPolling = true;
                _ = Task.Run(PollAsync, CancellationToken.None);
            }
        }

        try
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, time, ct);
        }
        finally
        {
            lock (_lock)
            {
                _listeners.Remove(events);
            }
        }
    }

    private async Task PollAsync()
    {
        var changes = new LiveChanges();
        await new BackgroundLoop(time, PollInterval).RunAsync(async () =>
        {
            var events = await ReadAsync(changes);
            lock (_lock)
            {
                // A client whose queue is full misses these events and receives the next ones.
                _listeners.ForEach(listener => events.ForEach(one => listener.TryWrite(one)));
                _isPolling = _listeners.Count > 0;
                return _isPolling ? Round.Later : Round.Done;
            }
        });
    }

    private async Task<List<ServerEvent>> ReadAsync(LiveChanges changes)
    {
        try
        {
            return await PollOnceAsync(changes);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // The node is stopping, or its store has failed. The health check reports a failed store,
            // so skip this update. Clients get new data when a later read succeeds.
            return [];
        }
    }

    private async Task<List<ServerEvent>> PollOnceAsync(LiveChanges changes)
    {
        var ct = CancellationToken.None;
        var events = new List<ServerEvent>();
        var overview = await node.Views.ReadAsync("overview", ViewQuery.Empty, ct);
        if (overview.Code is null)
        {
            var read = overview.Read<OverviewInfo>();
            events.Add(new ServerEvent("overview", overview.Json));
            events.AddRange(changes.Members(read));
            events.AddRange(changes.DeadLetters(read));
        }

        events.AddRange(changes.Deployments(node.Catalog));

        // The query needs a start time. Otherwise, it would scan the whole history if there are no
        // failures.
        var failed = new ViewQuery([
            new("outcome", "failed"),
            new("limit", $"{FailuresMax}"),
            new("since", Timestamp.Utc(time.GetUtcNow() - FailureWindow).Text),
        ]);
        var history = await node.Views.ReadAsync("invocations", failed, ct);
        if (history.Code is null)
        {
            events.AddRange(changes.Failures(history.Read<InvocationList>().Invocations));
        }

        return events;
    }
}
