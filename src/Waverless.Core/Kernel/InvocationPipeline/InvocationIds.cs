namespace Waverless.Invocations;

/// <summary>Numbers the invocations of one start of a node. Thread-safe.</summary>
internal sealed class InvocationIds
{
    private ulong _last;

    /// <summary>The highest number that has been issued. 0 if there is none.</summary>
    public ulong Last => Volatile.Read(ref _last);

    public ulong Next() => Interlocked.Increment(ref _last);
}
