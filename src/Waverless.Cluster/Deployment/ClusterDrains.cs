using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Cluster.Deployment;

/// <summary>Drains a version that declares <c>drain</c> on all nodes, before it is replaced.</summary>
/// <remarks>
/// The app's record contains the round of the drain, so a node that restarts delays the same work. The
/// deploying node checks all nodes, and activates its version only in the frozen round that it has found
/// empty. A node stays frozen until it runs the new version.
/// </remarks>
internal sealed class ClusterDrains
{
    /// <summary>Time after the timeout of a drain at which any node abandons its deployment.</summary>
    public static readonly TimeSpan AbandonDelay = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(5);

    private readonly CatalogStore _store;
    private readonly IPackageDepot _depot;
    private readonly NodeServices _node;
    private readonly PeerClient _peers;

    // The records of the unfinished drains, as this node has applied them.
    private readonly ConcurrentDictionary<string, AppRecord> _applied = new(StringComparer.Ordinal);

    public ClusterDrains(
        CatalogStore store,
        IPackageDepot depot,
        NodeServices node,
        PeerClient peers,
        PeerRequests requests
    )
    {
        _store = store;
        _depot = depot;
        _node = node;
        _peers = peers;
        requests.OnRequest(
            ClusterMessages.FindWork,
            FindWorkRequest.Parser,
            async (_, request, _, _) => PeerCodec.Reply(await FindWorkAsync(request.App))
        );
    }

    public required Func<IReadOnlyCollection<NodeId>> Members { get; init; }

    private TimeProvider Delays => _node.Remover.Delays;

    /// <summary>Returns the <c>drain</c> of a stored version in milliseconds. 0 if it has none.</summary>
    public long TimeoutMsOf(AppRecord record, string hash) =>
        // A restored record lacks the value.
        _depot.ActiveHash(record.App) == hash
            ? (long)(LocalTimeoutOf(record.App)?.TotalMilliseconds ?? 0)
            : record.Versions.FirstOrDefault(version => version.Hash == hash)?.DrainMs ?? 0;

    /// <summary>Delays or continues the work of an app on this node, as its record requires.</summary>
    public void Follow(AppRecord record)
    {
        var app = record.App;
        var isBehind = record.Active.Length > 0 && _depot.ActiveHash(app) != record.Active;
        if (isBehind && LocalTimeoutOf(app) is not null)
        {
            _node.Drains.Hold(app, isFrozen: true);
        }
        else if (IsDraining(record))
        {
            _node.Drains.Hold(app, IsFrozen(record));
        }
        else
        {
            _node.Drains.End(app);
        }

        if (!IsDraining(record))
        {
            _applied.TryRemove(app, out _);
            return;
        }

        var before = _applied.GetValueOrDefault(app);
        _applied[app] = record;
        if (before?.Deployment != record.Deployment)
        {
            _node.Tasks.Start(() => WatchAsync(record));
        }
    }

    /// <summary>Ends the drains whose records the cluster's metadata has lost.</summary>
    public void EndLost(IEnumerable<string> recorded)
    {
        foreach (var app in _applied.Keys.Except(recorded))
        {
            Follow(new AppRecord { App = app });
        }
    }

    /// <summary>Drains the active version, and then changes the record. Returns the last record.</summary>
    /// <param name="begun">The record with which the deployment has begun.</param>
    /// <param name="activate">Activates the deployment in a record.</param>
    /// <param name="ct">Abandons the deployment.</param>
    /// <exception cref="AppRejectedException">The app still has work after its timeout.</exception>
    public async Task<AppRecord> SwitchAsync(
        AppRecord begun,
        Action<AppRecord> activate,
        CancellationToken ct
    )
    {
        var app = begun.App;
        var number = begun.Deployment;
        var timeoutMs = TimeoutMsOf(begun, begun.Active);
        var poll = new Poll(Delays, CascadeHold.PollInterval)
        {
            Timeout = TimeSpan.FromMilliseconds(timeoutMs),
        };
        AppRecord record;
        string? work = null;
        try
        {
            await _store.ChangeAsync(app, Begin, ct);
            await poll.UntilAsync(ContinueAsync, ct);
        }
        finally
        {
            record = await AbandonAsync(app, number);
        }

        return record.Deployment == number && record.ActiveDeployment != number
            ? throw CascadeHold.NotDrained(app, poll.Timeout, work)
            : record;

        void Begin(AppRecord now)
        {
            if (now.Deployment == number && now.DrainedDeployment != number)
            {
                now.DrainedDeployment = number;
                now.DrainRound = (now.DrainRound | 1) + 1;
                now.DrainMs = timeoutMs;
            }
        }

        async ValueTask<bool> ContinueAsync()
        {
            var seen = (await _store.FindAsync(app, ct))?.Record;
            if (seen?.Deployment != number || !IsDraining(seen))
            {
                return true;
            }

            Finding? found = null;
            var sweeps = IsFrozen(seen) ? CascadeHold.Sweeps : 1;
            for (var sweep = 0; sweep < sweeps && found is null; sweep++)
            {
                found = await SweepAsync(seen, ct);
            }

            work = found?.Text ?? work;
            if (found is null && IsFrozen(seen))
            {
                return !IsDraining(await ChangeRoundAsync(seen, activate, ct));
            }

            if (found is null || (found.CanRun && IsFrozen(seen)))
            {
                await ChangeRoundAsync(seen, now => now.DrainRound++, ct);
            }

            return false;
        }
    }

    private static bool IsDraining(AppRecord record) =>
        record.Preparing.Length > 0 && record.DrainedDeployment == record.Deployment;

    private static bool IsFrozen(AppRecord record) => record.DrainRound % 2 == 1;

    private TimeSpan? LocalTimeoutOf(string app) =>
        _node.Catalog.Current.Apps.GetValueOrDefault(app)?.Manifest.Drain;

    private Task<AppRecord> ChangeRoundAsync(
        AppRecord seen,
        Action<AppRecord> change,
        CancellationToken ct
    ) =>
        _store.ChangeAsync(
            seen.App,
            now =>
            {
                if (IsDraining(now) && now.DrainRound == seen.DrainRound)
                {
                    change(now);
                }
            },
            ct
        );

    private Task<AppRecord> AbandonAsync(string app, ulong number) =>
        _store.ChangeAsync(
            app,
            now => now.Preparing = now.Deployment == number ? "" : now.Preparing,
            CancellationToken.None
        );

    /// <summary>Checks all nodes once. Returns null if all partitions are empty and nothing runs.</summary>
    private async Task<Finding?> SweepAsync(AppRecord record, CancellationToken ct)
    {
        var open = _node.Drains.PartitionsOf(record.App).Select(one => (uint)one.Number).ToList();
        foreach (var member in Members())
        {
            var reply = await AskAsync(member, record.App, ct);
            if (reply is null)
            {
                return new($"node {member} does not reply", CanRun: true);
            }

            if (reply.Round != record.DrainRound)
            {
                return new($"node {member} has not applied the drain", CanRun: false);
            }

            if (reply.Work.Length > 0)
            {
                return new($"on node {member}, {reply.Work}", CanRun: true);
            }

            open.RemoveAll(reply.EmptyPartitions.Contains);
        }

        return open is [var first, ..]
            ? new($"partition {first} has no running owner", CanRun: true)
            : null;
    }

    private async Task<FindWorkReply?> AskAsync(NodeId member, string app, CancellationToken ct)
    {
        if (member.Value == _node.Parts.Settings.NodeId)
        {
            return await FindWorkAsync(app);
        }

        var response = await _peers.RequestAsync(
            member,
            ClusterMessages.FindWork,
            new FindWorkRequest { App = app },
            FindWorkReply.Parser,
            ReplyTimeout,
            ct
        );
        return response.Reply;
    }

    private async Task<FindWorkReply> FindWorkAsync(string app)
    {
        var reply = new FindWorkReply();
        if (
            _applied.GetValueOrDefault(app) is { } record
            && _depot.ActiveHash(app) == record.Active
        )
        {
            var empty = new List<int>();
            reply.Round = record.DrainRound;
            reply.Work = await _node.Drains.FindWorkAsync(app, empty) ?? "";
            reply.EmptyPartitions.Add(empty.Select(partition => (uint)partition));
        }

        return reply;
    }

    /// <summary>Abandons a deployment that outlasts its drain, because its node has failed.</summary>
    private async Task WatchAsync(AppRecord record)
    {
        var poll = new Poll(Delays, DeployLimits.RetryDelay)
        {
            Timeout = TimeSpan.FromMilliseconds(record.DrainMs) + AbandonDelay,
        };
        while (!await poll.UntilAsync(HasEnded))
        {
            poll = new Poll(Delays, DeployLimits.RetryDelay) { Timeout = DeployLimits.RetryDelay };
            try
            {
                await AbandonAsync(record.App, record.Deployment);
            }
            catch (StorageException)
            {
                // The catalog reports unavailable metadata, and the next attempt follows.
            }
        }

        bool HasEnded() =>
            _node.Tasks.IsStopping
            || _applied.GetValueOrDefault(record.App)?.Deployment != record.Deployment;
    }

    /// <param name="Text">The reason why the app is not known to be empty.</param>
    /// <param name="CanRun">Whether a frozen app must be thawed, so that its cascades continue.</param>
    private sealed record Finding(string Text, bool CanRun);
}
