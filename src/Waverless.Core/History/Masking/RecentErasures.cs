namespace Waverless.History;

/// <summary>Applies erasures to the invocations that were still running at the time.</summary>
internal sealed class RecentErasures(TimeProvider time)
{
    private const int CountMax = 1_000;

    private readonly Queue<(long At, Predicate<HistoryRecordHeader> HasUsed)> _recent = new();
    private long _newestAt = long.MinValue;
    private long _forgottenAt = long.MinValue;

    /// <summary>Held from <see cref="Apply"/> until the record is queued, so no erasure misses it.</summary>
    public Lock Lock { get; } = new();

    public void Add(Predicate<HistoryRecordHeader> hasUsed)
    {
        lock (Lock)
        {
            _recent.Enqueue((_newestAt = time.GetTimestamp(), hasUsed));
            if (_recent.Count > CountMax)
            {
                _forgottenAt = _recent.Dequeue().At;
            }
        }
    }

    public byte[] Apply(byte[] record, long startedAt) =>
        startedAt < _newestAt && IsErased(record, startedAt) ? HistoryCodec.Erase(record) : record;

    private bool IsErased(byte[] record, long startedAt) =>
        startedAt < _forgottenAt
        || _recent.Any(one => startedAt < one.At && one.HasUsed(new(record)));
}
