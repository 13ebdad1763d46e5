namespace Waverless.Cluster.Membership;

/// <summary>
/// Processes claims, which are reports about the state of a member, and decides which claims are
/// valid.
/// </summary>
internal sealed class MemberClaims(
    MembershipOptions options,
    MemberTable table,
    LocalMember self,
    LocalHealth health,
    Messenger messenger,
    ProbeOrder order,
    Random random,
    IMembershipOutput output
)
{
    private static readonly TimeSpan ReprobeInterval = TimeSpan.FromSeconds(1);

    private readonly List<MemberEntry> _suspects = [];

    /// <summary>
    /// Number of ignored claims. A claim about a new node is ignored if the member table is full.
    /// </summary>
    public long Ignored { get; private set; }

    /// <summary>Callback that probes a member which is marked as down but may be running.</summary>
    public Action<TimeSpan, MemberEntry>? Reprobe { get; set; }

    /// <summary>Processes a claim about the state of a member.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="claim">The claim.</param>
    /// <param name="accuses">
    /// Whether to trust the sender's reports that other nodes are down. False if the sender is itself
    /// marked as down: a disconnected sender would see healthy nodes as down.
    /// </param>
    /// <param name="reason">The source of the claim, for the log.</param>
    public void Process(TimeSpan now, MemberRecord claim, bool accuses, string reason)
    {
        if (claim.Id == self.Id)
        {
            ProcessSelfClaim(claim);
        }
        else if (!table.TryGet(claim.Id, out var entry))
        {
            AddMember(now, claim, reason);
        }
        else if (!accuses && claim.Health is MemberHealth.Suspect or MemberHealth.Out)
        {
            ProbeIfAlive(now, entry, claim);
        }
        else if (claim.Overrides(entry.Record))
        {
            Apply(now, entry, claim, reason);
        }
        else
        {
            ProbeIfAlive(now, entry, claim);
            ConfirmSuspicion(entry, claim);
        }
    }

    /// <summary>Marks suspected nodes as down if they have not refuted the suspicion in time.</summary>
    public void EndSuspicions(TimeSpan now)
    {
        for (var i = _suspects.Count - 1; i >= 0; i--)
        {
            var entry = _suspects[i];
            if (entry.Suspicion!.Deadline <= now)
            {
                var gone = entry.Record with { Health = MemberHealth.Out, By = self.Id };
                Apply(now, entry, gone, "the node did not refute the suspicion in time");
            }
        }
    }

    /// <summary>
    /// Earliest time at which a suspected member is due to be marked as down.
    /// <see cref="TimeSpan.MaxValue"/> if no member is suspected.
    /// </summary>
    public TimeSpan Due
    {
        get
        {
            var due = TimeSpan.MaxValue;
            foreach (var entry in _suspects)
            {
                due = entry.Suspicion!.Deadline is var ends && ends < due ? ends : due;
            }

            return due;
        }
    }

    /// <summary>Announces the current record of this node to all members.</summary>
    public void Announce() => messenger.Updates.Add(self.Id, self.Record);

    private void ProcessSelfClaim(MemberRecord claim)
    {
        var record = self.Record;
        if (self.HasLeft || claim.Boot < record.Boot)
        {
            return;
        }

        if (claim.Boot > record.Boot)
        {
            if (!BootConflict.HasEnded(claim, record))
            {
                self.MarkReplaced();
                output.Replaced(claim);
                return;
            }

            self.RaiseBoot(claim.Boot);
        }
        else if (claim.Overrides(record))
        {
            self.Refute(claim);
            health.Degrade();
            output.SelfRefuted(claim);
        }
        else
        {
            return;
        }

        output.Changed(record, self.Record, "this node has refuted a claim about its state");
        Announce();
    }

    private void AddMember(TimeSpan now, MemberRecord claim, string reason)
    {
        if (table.Count + 1 >= options.MembersMax)
        {
            Ignored++;
            return;
        }

        var entry = new MemberEntry(claim, now);
        table.Add(entry);
        Suspect(now, entry, claim);
        if (claim.IsPresent)
        {
            order.Add(claim.Id);
            messenger.Updates.Add(claim.Id, claim);
        }

        output.Changed(null, claim, reason);
    }

    private void Apply(TimeSpan now, MemberEntry entry, MemberRecord claim, string reason)
    {
        var before = entry.Record;
        table.Set(entry, claim);
        if (entry.Suspicion is { } ended && claim.Health == MemberHealth.Alive)
        {
            output.Refuted(claim, now - ended.Since);
        }

        if (before.State != claim.State || before.Boot != claim.Boot)
        {
            entry.Since = now;
        }

        Suspect(now, entry, claim);
        messenger.Updates.Add(claim.Id, claim);
        output.Changed(before, claim, reason);
    }

    private void Suspect(TimeSpan now, MemberEntry entry, MemberRecord claim)
    {
        if (entry.Suspicion is not null)
        {
            entry.Suspicion = null;
            _suspects.Remove(entry);
        }

        if (claim.Health != MemberHealth.Suspect)
        {
            return;
        }

        _suspects.Add(entry);

        var sharers = Math.Min(options.SuspicionConfirmations, table.Present - 1);
        var scale = Math.Max(1, Math.Log10(table.Count + 1) / Math.Log10(51));
        entry.Suspicion = new Suspicion(
            now,
            options.MinSuspicionTimeout * scale,
            options.MaxSuspicionTimeout * scale,
            sharers
        );
        entry.Suspicion.Confirm(claim.By);

        // Only a random subset of the nodes probes the suspected node ahead of the regular schedule.
        // A few probes are enough to confirm or refute the suspicion quickly.
        if (claim.By != self.Id && random.Next(table.Count) < 2 * options.SuspicionConfirmations)
        {
            order.Prioritize(entry.Id);
        }
    }

    private void ConfirmSuspicion(MemberEntry entry, MemberRecord claim)
    {
        if (
            claim.Health == MemberHealth.Suspect
            && entry.Suspicion is { } suspicion
            && claim.IsSameIncarnation(entry.Record)
            && suspicion.Confirm(claim.By)
        )
        {
            messenger.Updates.Add(claim.Id, claim);
        }
    }

    /// <summary>
    /// Tries to reach a member if this node has marked it as down but another node reports it as
    /// running.
    /// </summary>
    private void ProbeIfAlive(TimeSpan now, MemberEntry entry, MemberRecord claim)
    {
        if (
            entry.Record.Health == MemberHealth.Out
            && claim.IsPresent
            && claim.IsSameIncarnation(entry.Record)
            && entry.NextPingAt <= now
        )
        {
            entry.NextPingAt = now + ReprobeInterval;
            Reprobe?.Invoke(now, entry);
        }
    }
}

/// <summary>Decides how a node reacts to another process with the same node id.</summary>
internal static class BootConflict
{
    /// <summary>
    /// Returns whether another process with this node's id has certainly ended. A process has ended
    /// if it is marked as down, if it has left, or if this node now uses its address.
    /// </summary>
    /// <remarks>
    /// Called when the other process has a higher boot number. If that process has ended, this node
    /// raises its own boot number and continues. Otherwise, this node stops.
    /// </remarks>
    public static bool HasEnded(MemberRecord other, MemberRecord self) =>
        other.Profile.Address == self.Profile.Address || !other.IsPresent;
}
