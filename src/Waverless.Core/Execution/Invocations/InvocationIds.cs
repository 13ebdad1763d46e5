namespace Waverless.Invocations;

/// <summary>Numbers the invocations of one start of a node. Thread-safe.</summary>
internal sealed class InvocationIds
{
    private ulong _last;

    public ulong Next() => Interlocked.Increment(ref _last);
}
