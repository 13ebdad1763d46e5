namespace Waverless.Cluster.Membership;

/// <summary>The data that a node keeps about another member.</summary>
internal sealed class MemberEntry(MemberRecord record, TimeSpan now)
{
    public NodeId Id { get; } = record.Id;

    public MemberRecord Record { get; set; } = record;

    /// <summary>Time at which the member entered its current state.</summary>
    public TimeSpan Since { get; set; } = now;

    /// <summary>The current suspicion. Null if the member is not suspected.</summary>
    public Suspicion? Suspicion { get; set; }

    /// <summary>The latest load report. It can be from before a restart of the member.</summary>
    public LoadReport? Load { get; set; }

    /// <summary>Earliest time for the next ping outside of the regular probes.</summary>
    public TimeSpan NextPingAt { get; set; }

    /// <summary>
    /// Earliest time for the next unscheduled exchange of membership views with this member.
    /// </summary>
    public TimeSpan NextExchangeAt { get; set; }

    public bool IsPresent => Record.IsPresent;

    public bool IsSuspect => Record.Health == MemberHealth.Suspect;
}
