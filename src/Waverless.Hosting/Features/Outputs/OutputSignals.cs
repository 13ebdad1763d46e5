using Microsoft.Extensions.DependencyInjection;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Concurrency;
using Waverless.Nodes;
using Waverless.Outputs;

namespace Waverless.Hosting.Outputs;

/// <summary>Wakes the readers of this host. Thread-safe.</summary>
/// <remarks>
/// While there are readers, one request waits at each node. A reader therefore needs no request of its own,
/// and no change is missed when partitions move.
/// </remarks>
internal sealed class OutputSignals(NodeSource source, IServiceProvider services)
{
    private static readonly TimeSpan BatchDelay = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Topic> _topics = [];
    private readonly HashSet<NodeId> _watched = [];

    private Node Node => source.Node;

    private List<NodeId> Nodes => [Node.Id, .. Node.Cluster?.PresentNodes() ?? []];

    /// <summary>Registers a reader of a job's key or a workflow's stored id.</summary>
    public Topic Subscribe(string id)
    {
        // A watch can begin after the host has disposed its services.
        var views = services.GetRequiredService<NodeViews>();
        var hash = OutputChanges.TopicOf(id);
        lock (_lock)
        {
            var topic = _topics[hash] = _topics.GetValueOrDefault(hash) ?? new(this, hash);
            topic.Readers++;
            WatchNewNodes(views);
            return topic;
        }
    }

    private void WatchNewNodes(NodeViews views)
    {
        foreach (var id in Nodes.Where(_watched.Add))
        {
            // BackgroundTasks would count the wait as work, so a test host would never be idle.
            TaskScheduler.Default.StartDetached(() =>
            {
                Node.Health.Observe(WatchAsync(views, id), "the readers of output");
                return Task.CompletedTask;
            });
        }
    }

    private async Task WatchAsync(NodeViews views, NodeId id)
    {
        var (node, last) = (Node, default(OutputChangesView.Changes));
        var versions = VersionsOf(node);
        await new BackgroundLoop(node.Parts.Delays, BatchDelay).RunAsync(async () =>
        {
            last = node.Foundation.Tasks.IsStopping
                ? null
                : await OutputChangesView.WaitAsync(views, id, last);
            (var earlier, versions) = (versions, VersionsOf(node));
            lock (_lock)
            {
                var isOver =
                    _topics.Count == 0 || node.Foundation.Tasks.IsStopping || !Nodes.Contains(id);
                var wakesAll =
                    isOver
                    || earlier != versions
                    || last?.Topics.Contains(OutputChanges.Any) != false;
                foreach (
                    var topic in wakesAll
                        ? _topics.Values
                        : last!.Topics.Select(_topics.GetValueOrDefault)
                )
                {
                    topic?.Wake();
                }

                if (isOver)
                {
                    _watched.Remove(id);
                    return Round.Done;
                }

                WatchNewNodes(views);
                return last is null ? Round.After(RetryDelay) : Round.Later;
            }
        });
    }

    // Erasures, imports and removals change work without an announced commit.
    private static (long, ulong) VersionsOf(Node node) =>
        (node.Commits.Lockouts.Version, node.Catalog.Current.Version);

    /// <summary>The readers of one job or workflow. Each reader disposes the topic once.</summary>
    internal sealed class Topic(OutputSignals owner, int hash) : IDisposable
    {
        private TaskCompletionSource? _next;

        public int Readers { get; set; }

        /// <summary>Returns a task for the next change. Call this before a read.</summary>
        public Task Next()
        {
            lock (owner._lock)
            {
                return (_next ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
        }

        public void Wake() => Interlocked.Exchange(ref _next, null)?.SetResult();

        public void Dispose()
        {
            lock (owner._lock)
            {
                if (--Readers == 0)
                {
                    owner._topics.Remove(hash);
                }
            }
        }
    }
}
