using Waverless.Invocations;
using Waverless.Locks;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>An invocation that waits for a connection.</summary>
internal sealed class BlockedByConnection(ConnectionSlot slot, ConnectionShares shares)
    : BlockedInvocation(slot.Strand!, null)
{
    public override bool IsExternal => true;

    public override bool IsGranted => slot.Connection is not null;

    public override IStrand? FindBlocker(BlockedSet blocked) =>
        slot.Task.IsCompleted || slot.HasEnded
            ? null
            : shares.FindBlocker(slot.Key, blocked.Contains);

    public override string Describe() =>
        slot.Task.IsCompletedSuccessfully
            ? $"'{Waiter.Address}' waits for the database to accept a connection"
            : $"'{Waiter.Address}' waits for one of the host's {shares.Size} database connections";

    public override void End(string deadlock, Remedy remedy)
    {
        base.End(deadlock, remedy);
        slot.TrySetException(
            new InvocationRefusedException(
                InvocationStatus.Deadlock,
                $"{deadlock} Raise 'Maximum Pool Size'."
            )
        );
    }
}
