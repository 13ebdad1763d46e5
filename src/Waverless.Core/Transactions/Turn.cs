namespace Waverless.Transactions;

/// <summary>
/// The exclusive right to commit to a partition, held by one run of an atomic function. Meanwhile,
/// the commits of other atomic functions wait. The holder must dispose this object before it waits
/// for anything that may depend on another run, such as a lock or a call to another function.
/// </summary>
internal sealed class Turn(ExclusiveTurns turns, ExclusiveTurns.Waiter waiter) : IDisposable
{
    private int _ended;

    public bool IsHeld => Volatile.Read(ref _ended) == 0;

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _ended, 1) == 0)
        {
            turns.Leave(waiter);
        }
    }
}
