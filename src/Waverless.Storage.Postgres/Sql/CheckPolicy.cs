namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Decides whether the transactions of one function skip the check before their commit, which costs a
/// round trip. A wrong decision costs another run of the function or a needless write. Thread-safe.
/// </summary>
internal sealed class CheckPolicy
{
    /// <summary>Number of runs after which a transaction is checked again.</summary>
    private const int SkippedChecksMax = 256;

    private const long SuspensionMs = 60_000;

    private int _skipsLeft;
    private long _suspendedUntil;
    private volatile bool _wasInspected;
    private volatile bool _needsTopLevel;

    /// <summary>Whether the function has run, and never in a way that a savepoint prevents.</summary>
    public bool AllowsSavepoint => _wasInspected && !_needsTopLevel;

    /// <summary>Records whether a run could not have followed a savepoint.</summary>
    public void Observe(bool needsTopLevel)
    {
        if (needsTopLevel)
        {
            _needsTopLevel = true;
        }

        _wasInspected = true;
    }

    /// <summary>Returns whether the next transaction may skip its check.</summary>
    public bool TrySkip() =>
        Volatile.Read(ref _skipsLeft) > 0
        && Environment.TickCount64 >= Volatile.Read(ref _suspendedUntil)
        && Interlocked.Decrement(ref _skipsLeft) >= 0;

    /// <summary>Called when a staged transaction did not need its check.</summary>
    public void Allow() => Volatile.Write(ref _skipsLeft, SkippedChecksMax);

    /// <summary>Called when a transaction has failed for lack of its check.</summary>
    public void Suspend() =>
        Volatile.Write(ref _suspendedUntil, Environment.TickCount64 + SuspensionMs);
}
