using Microsoft.Extensions.Logging;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>A pool of reusable deadline sources. Thread-safe.</summary>
internal sealed class DeadlineSourcePool(TimeProvider time, ILogger log) : IDisposable
{
    /// <summary>Maximum number of <see cref="DeadlineSource"/> instances in the pool.</summary>
    public const int PooledMax = 64;

    private readonly DeadlineSource?[] _pooled = new DeadlineSource?[PooledMax];

    public DeadlineSource Rent(Deadline deadline, CancellationToken caller)
    {
        var source = Take() ?? new DeadlineSource(time, log);
        source.Arm(deadline, caller);
        return source;
    }

    /// <summary>
    /// Returns a <see cref="DeadlineSource"/> to the pool, or disposes it if it cannot be reused. The
    /// caller must not use it afterwards.
    /// </summary>
    public void Return(DeadlineSource source)
    {
        if (!source.TryReset() || !TryAdd(source))
        {
            source.Dispose();
        }
    }

    public void Dispose()
    {
        while (Take() is { } source)
        {
            source.Dispose();
        }
    }

    private DeadlineSource? Take()
    {
        for (var i = 0; i < _pooled.Length; i++)
        {
            if (_pooled[i] is not null && Interlocked.Exchange(ref _pooled[i], null) is { } source)
            {
                return source;
            }
        }

        return null;
    }

    private bool TryAdd(DeadlineSource source)
    {
        for (var i = 0; i < _pooled.Length; i++)
        {
            if (
                _pooled[i] is null
                && Interlocked.CompareExchange(ref _pooled[i], source, null) is null
            )
            {
                return true;
            }
        }

        return false;
    }
}
