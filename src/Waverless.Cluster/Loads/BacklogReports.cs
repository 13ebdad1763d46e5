using Google.Protobuf;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Events;
using Waverless.Messaging;
using Waverless.Nodes;

namespace Waverless.Cluster.Loads;

/// <summary>Exchanges large backlogs of keys, so that quotas count all nodes. Thread-safe.</summary>
internal sealed class BacklogReports(
    NodeServices node,
    PeerClient peers,
    NodeId self,
    Func<List<NodeId>> presentNodes
)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    // A failed node or a lost report must not refuse a key for long.
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly List<Received> _received = [];
    private ITimer? _timer;
    private bool _isArmed;
    private bool _hasReported;

    public void Serve(PeerRequests requests)
    {
        node.Backlog.Grown = Arm;
        requests.OnPost(ClusterMessages.Backlogs, ReceiveAsync);
    }

    private void Arm()
    {
        if (
            !Volatile.Read(ref _isArmed)
            && !node.Tasks.IsStopping
            && !Interlocked.Exchange(ref _isArmed, true)
        )
        {
            _timer ??= node.Tasks.CreateTimer(() => node.Tasks.Start(ReportAsync));
            _timer.Change(Interval, Timeout.InfiniteTimeSpan);
        }
    }

    private Task ReportAsync()
    {
        if (!node.Tasks.IsStopping && presentNodes() is { Count: > 1 } nodes)
        {
            Send(nodes);
        }

        Interlocked.Exchange(ref _isArmed, false);
        if (Update(null) || node.Commits.Quotas.HasBacklog)
        {
            Arm();
        }

        return Task.CompletedTask;
    }

    private void Send(List<NodeId> nodes)
    {
        var counts = node.Commits.Quotas.Report(nodes.Count);
        if (counts.Count == 0 && !_hasReported)
        {
            return;
        }

        _hasReported = counts.Count > 0;
        var report = new BacklogReport();
        foreach (var (function, key, count) in counts)
        {
            report.Counts.Add(
                new BacklogCount
                {
                    App = function.App,
                    Function = function.Function,
                    Key = key,
                    Events = (uint)count,
                }
            );
        }

        foreach (var other in nodes.Where(id => id != self))
        {
            peers.Post(other, ClusterMessages.Backlogs, report);
        }
    }

    private ValueTask ReceiveAsync(NodeId from, TransportMessage message)
    {
        try
        {
            var counts = BacklogReport
                .Parser.ParseFrom(message.Body)
                .Counts.Take(BacklogQuotas.ReportedKeysMax)
                .Select(one => new KeyBacklog(new(one.App, one.Function), one.Key, one.Events));
            Update(new(from, node.Tasks.Timestamp, [.. counts]));
            Arm();
        }
        catch (InvalidProtocolBufferException)
        {
            // The sender's previous report applies until it expires.
        }

        return default;
    }

    /// <summary>Removes outdated reports and adds a new one. Returns whether any report remains.</summary>
    private bool Update(Received? report)
    {
        lock (_lock)
        {
            _received.RemoveAll(one =>
                one.From == report?.From || node.Tasks.Elapsed(one.Timestamp) > Lifetime
            );
            if (report is not null)
            {
                _received.Add(report);
            }

            node.Commits.Quotas.SetElsewhere(_received.SelectMany(one => one.Counts));
            return _received.Count > 0;
        }
    }

    private sealed record Received(NodeId From, long Timestamp, List<KeyBacklog> Counts);
}
