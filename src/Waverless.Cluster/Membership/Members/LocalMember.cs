namespace Waverless.Cluster.Membership;

/// <summary>The membership record and the load report that this node announces about itself.</summary>
internal sealed class LocalMember(ulong boot, MemberProfile profile)
{
    public NodeId Id { get; } = profile.Address.Id;

    public MemberRecord Record { get; private set; } =
        new(boot, 0, MemberHealth.Alive, profile, profile.Address.Id);

    public LoadReport? Load { get; private set; }

    /// <summary>
    /// Whether another process with this id was started later. This process then stops sending
    /// messages.
    /// </summary>
    public bool IsReplaced { get; private set; }

    public bool HasLeft => Record.Health == MemberHealth.Left;

    /// <summary>
    /// Refutes a report that this node is suspected or has failed. Raises this node's incarnation
    /// number above the number in the report.
    /// </summary>
    public void Refute(MemberRecord claim) =>
        Record = Record with { Incarnation = claim.Incarnation + 1 };

    /// <summary>
    /// Raises this node's boot number above <paramref name="other"/>, the boot number of an earlier
    /// process with the same node id.
    /// </summary>
    public void RaiseBoot(ulong other)
    {
        Record = Record with { Boot = other + 1, Incarnation = 0 };
        Load = Load is null ? null : Load with { Boot = Record.Boot };
    }

    public void MarkReplaced() => IsReplaced = true;

    public void Change(MemberProfile next) =>
        Record = Record with { Incarnation = Record.Incarnation + 1, Profile = next };

    public void Leave() =>
        Record = Record with { Incarnation = Record.Incarnation + 1, Health = MemberHealth.Left };

    public LoadReport Report(ReadOnlyMemory<byte> body) =>
        Load = new LoadReport(Record.Boot, (Load?.Counter ?? 0) + 1, body.ToArray());
}
