using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Rolls back a function's transaction that waits to commit while none of the node's own
/// statements gets through. Thread-safe.
/// </summary>
/// <remarks>
/// A pooler has a limited number of server connections. If waiting functions hold all of them, the
/// commit that they wait for can never run, and the node loses its lease.
/// </remarks>
internal sealed class StarvationGuard : IDisposable
{
    /// <summary>Longer than the interval of lease renewals, and shorter than the lease.</summary>
    private static readonly TimeSpan StarvationTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly Timer _timer;
    private bool _hasEnded;

    /// <param name="node">The node's connections.</param>
    /// <param name="rollBack">Starts the rollback. Called at most once, and never after disposal.</param>
    public StarvationGuard(PostgresConnections node, Action rollBack)
    {
        _timer = new Timer(Check, null, CheckInterval, CheckInterval);

        void Check(object? state)
        {
            lock (_gate)
            {
                if (!_hasEnded && node.Leases.TimeSinceSuccess > StarvationTimeout)
                {
                    _hasEnded = true;
                    rollBack();
                }
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _hasEnded = true;
        }

        _timer.Dispose();
    }
}
