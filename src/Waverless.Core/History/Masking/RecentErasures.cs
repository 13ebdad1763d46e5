namespace Waverless.History;

/// <summary>Applies erasures to the invocations that were still running at the time.</summary>
/// <param name="nextId">Returns a number above the ids of all invocations so far.</param>
internal sealed class RecentErasures(Func<ulong> nextId)
{
    /// <summary>An invocation that outlasts more erasures loses its details, whatever its keys.</summary>
    public const int CountMax = 1_000;

    private readonly Queue<(ulong At, Predicate<HistoryRecordHeader> HasUsed)> _recent = new();
    private ulong _newestAt;
    private ulong _forgottenAt;

    /// <summary>Held from <see cref="Apply"/> until the record is queued, so no erasure misses it.</summary>
    public Lock Lock { get; } = new();

    public void Add(Predicate<HistoryRecordHeader> hasUsed)
    {
        lock (Lock)
        {
            _recent.Enqueue((_newestAt = nextId(), hasUsed));
            if (_recent.Count > CountMax)
            {
                _forgottenAt = _recent.Dequeue().At;
            }
        }
    }

    public byte[] Apply(byte[] record, ulong id) =>
        id < _newestAt && IsErased(record, id) ? HistoryCodec.Erase(record) : record;

    private bool IsErased(byte[] record, ulong id) =>
        id < _forgottenAt || _recent.Any(one => id < one.At && one.HasUsed(new(record)));
}
