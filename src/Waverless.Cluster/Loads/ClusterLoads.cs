using Waverless.Cluster.Membership;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Loads;

namespace Waverless.Cluster.Loads;

/// <summary>
/// Exchanges load reports and function statistics with the other nodes. Not thread-safe.
/// </summary>
internal sealed class ClusterLoads(IMembership members, FunctionStatisticsTable characters)
{
    private readonly byte[] _body = new byte[LoadReport.BytesMax];
    private readonly Dictionary<NodeId, ReceivedLoad> _received = [];
    private byte[] _lastSent = [];
    private int _unchanged;
    private int _skipped;

    /// <summary>Number of reports that could not be read.</summary>
    public long Malformed { get; private set; }

    /// <summary>
    /// Reports the load to the other nodes, unless the load is unchanged or the next report is not
    /// due yet.
    /// </summary>
    public void Publish(NodeLoad load, int nodes)
    {
        if (++_skipped * LoadLimits.NodesPerSample < nodes)
        {
            return;
        }

        _skipped = 0;
        var length = LoadCodec.Write(load, _body);
        var room = Math.Clamp(
            StatisticsLimits.ReportBytesMax * LoadLimits.NodesPerSample / Math.Max(1, nodes),
            StatisticsLimits.ReportBytesMin,
            StatisticsLimits.ReportBytesMax
        );
        room = Math.Min(room, _body.Length - length);
        var news = characters.WriteReport(_body.AsSpan(length, room));
        var isSame = news == 0 && _body.AsSpan(0, length).SequenceEqual(_lastSent);
        if (isSame && ++_unchanged < LoadLimits.UnchangedMax)
        {
            return;
        }

        _unchanged = 0;
        _lastSent = _body.AsSpan(0, length).ToArray();
        members.Report(_body.AsMemory(0, length + news));
    }

    /// <summary>
    /// Reads the new reports of the other nodes, and removes the reports of nodes that have left.
    /// </summary>
    public void ReadReports(MembershipView view)
    {
        foreach (var member in view.Members)
        {
            if (members.LoadOf(member.Id) is { } report)
            {
                ReadReports(member.Id, report);
            }
        }

        if (_received.Count > view.Members.Length)
        {
            foreach (var gone in _received.Keys.Where(id => view.Find(id) is null).ToList())
            {
                _received.Remove(gone);
            }
        }
    }

    /// <summary>Returns the nodes that accept invocations, with their last reported load.</summary>
    public ClusterSnapshot SnapshotOf(MembershipView view, ulong epoch) =>
        new(epoch, [.. view.Members.Where(AcceptsWork).Select(member => ViewOf(member))]);

    private bool AcceptsWork(Member member) =>
        member is { State: MemberState.Alive or MemberState.Suspect, Profile.IsLeaving: false }
        && member.Profile.Roles.HasFlag(NodeRoles.Worker)
        && !(_received.TryGetValue(member.Id, out var heard) && heard.Load.IsDraining);

    private NodeView ViewOf(Member member)
    {
        var node = new NodeView(member.Id, member.Profile.Weight, member.Profile.Tags, Active: 0)
        {
            IsSuspected = member.State == MemberState.Suspect,
            IsMaster = member.Profile.Roles.HasFlag(NodeRoles.Master),
        };
        return _received.TryGetValue(member.Id, out var heard) && heard.Boot == member.Boot
            ? heard.Load.ApplyTo(node, heard.Counter)
            : node;
    }

    private void ReadReports(NodeId node, LoadReport report)
    {
        if (
            _received.TryGetValue(node, out var heard)
            && (report.Boot, report.Counter).CompareTo((heard.Boot, heard.Counter)) <= 0
        )
        {
            return;
        }

        var body = report.Body.Span;
        if (!LoadCodec.TryRead(ref body, out var load))
        {
            Malformed++;
            return;
        }

        _received[node] = new ReceivedLoad(report.Boot, report.Counter, load);
        if (node != members.Local.Id && !characters.TryMergeReport(body))
        {
            Malformed++;
        }
    }

    private sealed record ReceivedLoad(ulong Boot, ulong Counter, NodeLoad Load);
}
