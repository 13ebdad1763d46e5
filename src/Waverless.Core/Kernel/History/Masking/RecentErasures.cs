namespace Waverless.History;

/// <summary>Applies erasures to the invocations that were still running at the time.</summary>
/// <param name="nextId">Returns a number above the ids of all invocations so far.</param>
internal sealed class RecentErasures(Func<ulong> nextId)
{
    /// <summary>An invocation that outlasts more erasures loses its details, whatever its keys.</summary>
    public const int CountMax = 1_000;

    private readonly Queue<(ulong At, Func<ReadOnlySpan<byte>, byte[]?> Replace)> _recent = new();
    private ulong _newestAt;
    private ulong _forgottenAt;

    /// <summary>Held from <see cref="Apply"/> until the record is queued, so no erasure misses it.</summary>
    public Lock Lock { get; } = new();

    /// <param name="replace">Returns the new record, no bytes to drop it, or null to keep it.</param>
    public void Add(Func<ReadOnlySpan<byte>, byte[]?> replace)
    {
        lock (Lock)
        {
            _recent.Enqueue((_newestAt = nextId(), replace));
            if (_recent.Count > CountMax)
            {
                _forgottenAt = _recent.Dequeue().At;
            }
        }
    }

    public byte[] Apply(byte[] record, ulong id) => id < _newestAt ? Replace(record, id) : record;

    private byte[] Replace(byte[] record, ulong id) =>
        _recent
            .Where(one => id < one.At)
            .Aggregate(
                id < _forgottenAt ? HistoryCodec.Erase(record) : record,
                (bytes, one) => one.Replace(bytes) ?? bytes
            );
}
