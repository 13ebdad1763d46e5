using System.Diagnostics;
using Waverless.Invocations;
using Waverless.Locks;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>An invocation whose statement waits for a lock in the database.</summary>
internal sealed class BlockedByRows(ConnectionSlot slot, ServerProcess process)
    : BlockedInvocation(slot.Strand!, null)
{
    // The locks of the node count upwards from 0.
    private readonly ulong _number = ~slot.Run!.Contention.NewWaiterId();

    public ServerProcess Process => process;

    /// <summary>The transactions that must end first. Not empty.</summary>
    public required RowHolder[] Holders { get; set; }

    /// <summary>Local transactions for which the holders on other nodes could be waiting.</summary>
    public RowHolder[] Suspects { get; set; } = [];

    public override bool IsExternal => true;

    public override bool IsGranted => slot.HasEnded;

    public override bool CanGiveWay => true;

    public override bool IsStalled => Array.Exists(Holders, holder => holder.IsStalling);

    public override LockWait Published =>
        new(
            BootId,
            _number,
            "",
            Strand.CallChain(BootId),
            [.. Holders.Select(holder => holder.Label?.Run).OfType<InvocationRef>()]
        );

    private ulong BootId => slot.Run!.Contention.BootId;

    public override IStrand? FindBlocker(BlockedSet blocked) =>
        Holders
            .Concat(blocked.IncludesSuspects ? Suspects : [])
            .Select(holder => holder.Slot?.Holder)
            .OfType<IStrand>()
            .FirstOrDefault(blocked.Contains);

    public override string Describe() =>
        $"'{Waiter.Address}' waits for a lock in the database, which "
        + $"{Holders.MinBy(holder => holder.BlocksSince)} holds";

    /// <summary>Makes <see cref="WaitMonitor"/> cancel the statement.</summary>
    public override void End(string deadlock, Remedy remedy)
    {
        slot.Cancellation = new(
            remedy == Remedy.Fail ? InvocationStatus.Deadlock : InvocationStatus.Conflict,
            deadlock
        );
        base.End(deadlock, remedy);
    }
}

/// <summary>A transaction that blocks others, and does not wait in the database.</summary>
/// <param name="Process">Its process.</param>
/// <param name="Slot">Null unless it belongs to a function on this node.</param>
/// <param name="Label">Null unless it has a label of this cluster.</param>
/// <param name="BlocksSince">Timestamp at which it was first seen to block another transaction.</param>
internal sealed record RowHolder(
    ServerProcess Process,
    ConnectionSlot? Slot,
    (string Node, InvocationRef Run)? Label,
    long BlocksSince
)
{
    /// <summary>Time for which one transaction can block others before health shows it.</summary>
    public static readonly TimeSpan StallDelay = TimeSpan.FromSeconds(5);

    public bool IsStalling => Stopwatch.GetElapsedTime(BlocksSince) >= StallDelay;

    public bool IsOfOtherNode => Slot is null && Label is not null;

    public override string ToString() =>
        Slot?.Run is { } run ? $"'{run.Call.Address}'"
        : Label is { } label ? $"a function on node {label.Node} (process {Process.Id})"
        : $"the process {Process.Id} ('{Process.Name}', {Process.State})";
}
