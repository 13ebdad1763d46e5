using Waverless.Scripts.Languages;

namespace Waverless.Scripts.Running;

/// <summary>A prepared script that is disposed when its last reference is released. Thread-safe.</summary>
/// <remarks>The cache holds the first reference. Each call and each waiter holds another.</remarks>
internal sealed class CachedScript(ScriptKey key)
{
    private int _references = 1;

    public ScriptKey Key => key;

    /// <summary>Ends with null when the script is ready, or else with the failure.</summary>
    public Task<Exception?> Preparation { get; set; } = null!;

    /// <summary>Null before the preparation has succeeded, and after the last release.</summary>
    public IPreparedScript? Script { get; set; }

    public long Bytes { get; set; }

    /// <summary>Timestamp of the last use.</summary>
    public long UsedAt { get; set; }

    /// <summary>Number of loaded versions that have this code. Guarded by the cache's lock.</summary>
    public int Versions { get; set; }

    public bool IsInUse => Volatile.Read(ref _references) > 1;

    public bool TryAcquire()
    {
        while (Volatile.Read(ref _references) is > 0 and var count)
        {
            if (Interlocked.CompareExchange(ref _references, count + 1, count) == count)
            {
                return true;
            }
        }

        return false;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) == 0)
        {
            Script?.Dispose();
            Script = null;
        }
    }
}
