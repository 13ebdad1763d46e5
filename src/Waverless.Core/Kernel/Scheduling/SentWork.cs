using Waverless.Cluster;

namespace Waverless.Scheduling;

/// <summary>
/// Estimates the unfinished work that a scheduler has sent to each node. Unlike load reports, the
/// estimate is always current. Thread-safe without locks.
/// </summary>
/// <remarks>
/// Each node has a leaky bucket. Sent work fills the bucket, and the bucket drains as fast as the
/// node is estimated to complete that work. Nodes share a bucket if their ids are equal modulo
/// <see cref="NodesMax"/>.
/// </remarks>
internal sealed class SentWork
{
    /// <summary>Number of buckets, and therefore of nodes that can be distinguished.</summary>
    public const int NodesMax = 1024;

    // Each bucket packs two values into 64 bits, so that both change atomically. The upper half is
    // the time in ticks of 1/64 ms, which wraps around about every 18.6 hours. The lower half is the
    // work in ms as a float.
    private const double TicksPerMs = 64;
    private const uint SkewTicksMax = (uint)(10_000 * TicksPerMs);
    private readonly ulong[] _buckets = new ulong[NodesMax];

    /// <summary>Returns the remaining work of a node, as the total run time in milliseconds.</summary>
    /// <param name="node">The node.</param>
    /// <param name="nowMs">The current time in milliseconds, from any starting point.</param>
    /// <param name="drained">
    /// Rate at which the node completes work, in milliseconds of run time per elapsed millisecond.
    /// </param>
    public float Read(NodeId node, double nowMs, float drained) =>
        Remaining(Volatile.Read(ref _buckets[node.Value % NodesMax]), Ticks(nowMs), drained);

    /// <summary>Adds work that is sent to a node.</summary>
    public void Add(NodeId node, double nowMs, float drained, float ms)
    {
        ref var place = ref _buckets[node.Value % NodesMax];
        var now = Ticks(nowMs);
        while (true)
        {
            var before = Volatile.Read(ref place);
            var work = Remaining(before, now, drained) + ms;
            var after = ((ulong)now << 32) | BitConverter.SingleToUInt32Bits(work);
            if (Interlocked.CompareExchange(ref place, after, before) == before)
            {
                return;
            }
        }
    }

    private static uint Ticks(double ms) => (uint)(ulong)(ms * TicksPerMs);

    private static float Remaining(ulong bucket, uint now, float drained)
    {
        // Another thread may have stored a slightly later time. The difference then wraps around to a
        // very large value, which counts as 0.
        var passed = now - (uint)(bucket >> 32);
        passed = passed > uint.MaxValue - SkewTicksMax ? 0 : passed;
        var work = BitConverter.UInt32BitsToSingle((uint)bucket);
        return Math.Max(0, work - (passed * drained / (float)TicksPerMs));
    }
}
