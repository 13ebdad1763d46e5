using Waverless.Cluster.Updates;

namespace Waverless.Cluster.Leases;

/// <summary>
/// Lets a host replace the only other host without a connection between them. Only the lease renewal loop may
/// call <see cref="Step"/>.
/// </summary>
/// <remarks>
/// A platform sends requests only to a ready host, so the new host stands by: it is ready without shards.
/// Only the requests distinguish it from a misconfigured host. The shards therefore move only if requests
/// have reached the new host and no longer reach the owner, which then stands by itself.
/// </remarks>
internal sealed class IsolatedHandover(LeaseParts parts)
{
    /// <summary>Time after which a new host stops standing by.</summary>
    private static readonly TimeSpan StandbyTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Time without requests after which the owner gives its shards away.</summary>
    private static readonly TimeSpan IdleDelay = TimeSpan.FromSeconds(2);

    /// <summary>Replaces <see cref="IdleDelay"/> while functions are running.</summary>
    private static readonly TimeSpan BusyDelay = TimeSpan.FromSeconds(6);

    private readonly long _startedAt = parts.Time.GetTimestamp();
    private volatile HashSet<string> _uploaded = [];
    private bool _hasSeenNetwork;
    private bool _hasHandedOver;

    // Time of the last request or load. Requests that have waited for a load must get their turn.
    private long _usedAt = parts.Time.GetTimestamp();

    // Time of the first request that this node could not serve. Null if there was none.
    private long? _waitingSince;

    /// <summary>Whether requests are waiting for this node to get the shards.</summary>
    public bool WantsShards { get; private set; }

    /// <summary>The node that must get all shards of this node now. Null if there is none.</summary>
    public RosterNode? Successor { get; private set; }

    /// <summary>Returns whether the unreachable owner has had an uploaded app.</summary>
    public bool IsUploaded(string app) => _uploaded.Contains(app);

    /// <summary>Returns the node that may become the <see cref="Successor"/>, or null.</summary>
    public static RosterNode? FindStandby(Roster roster) =>
        CandidatesIn(roster).LastOrDefault(node => !node.Registration.IsLeaving);

    /// <summary>Applies a new view. Returns the admission, which is changed if this node stands by.</summary>
    public NodeAdmission Step(Roster roster, NodeAdmission admission, bool isLoading)
    {
        var (now, hasRequest) = (parts.Time.GetTimestamp(), parts.Invoker.Use.Take());
        _usedAt = hasRequest || isLoading || (WantsShards && roster.Self.IsOwner) ? now : _usedAt;
        _hasSeenNetwork |= roster.Connected.Length > 1;
        FindSuccessor(roster);
        if (admission.Alert is not { } alert || !MayStandBy(roster))
        {
            (WantsShards, _waitingSince) = (false, null);
            return admission;
        }

        _uploaded = roster.Connected[0].Host?.Uploaded ?? [];
        _waitingSince ??= hasRequest ? now : null;
        WantsShards =
            _waitingSince is not null && !HasPassed(_usedAt, parts.Peers.Deadlines.TakeoverTimeout);
        var hasFailed = _waitingSince is { } since
            ? HasPassed(since, parts.Peers.Deadlines.TakeoverTimeout)
            : !_hasHandedOver && HasPassed(_startedAt, StandbyTimeout);
        return hasFailed ? admission : admission with { Alert = alert with { IsStandby = true } };
    }

    private bool HasPassed(long since, TimeSpan time) => parts.Time.GetElapsedTime(since) >= time;

    private bool MayStandBy(Roster roster)
    {
        if (
            _hasSeenNetwork
            || roster.Self.Registration.IsLeaving
            || roster.Connected is not [var owner]
            || (
                owner.Host is { Apps.Count: > 0 } host
                && host.Apps.Keys.All(app => roster.Self.Find(app) is null)
            )
        )
        {
            return false;
        }

        return true;
    }

    /// <summary>Returns the live nodes that are cut off from this node, if it is the only owner.</summary>
    private static IEnumerable<RosterNode> CandidatesIn(Roster roster) =>
        roster.Connected is [var only] && only == roster.Self
            ? roster.Nodes.Where(node =>
                node is { IsLive: true, IsOwner: false } && node.IsCutFrom(only)
            )
            : [];

    private void FindSuccessor(Roster roster)
    {
        var successor =
            roster.Self.IsOwner
            && CandidatesIn(roster).LastOrDefault(node => node.Host is { WantsShards: true })
                is { } waiting
            && HasPassed(_usedAt, parts.IsIdle() ? IdleDelay : BusyDelay)
                ? waiting
                : null;
        if (Successor is null && successor is not null)
        {
            LeaseLog.HandingOver(parts.Logger, successor.Registration.Node.Address);
            (_hasHandedOver, _hasSeenNetwork) = (true, false);
        }

        Successor = successor;
    }
}
