using Waverless.Invocations;

namespace Waverless.Scripts.Operations;

/// <summary>The sleeps of one call, in the order of their due times.</summary>
internal sealed class SleepQueue(TimeProvider time)
{
    private readonly Dictionary<int, (TimeSpan Delay, long Order)> _added = [];
    private readonly Dictionary<int, (long Due, long Order, int Id)> _started = [];
    private readonly SortedSet<(long Due, long Order, int Id)> _sorted = [];
    private long _order;

    public int Count => _added.Count + _started.Count;

    public Deadline Next => new(_sorted.Count > 0 ? _sorted.Min.Due : long.MaxValue);

    public void Add(int id, TimeSpan delay) => _added.Add(id, (delay, _order++));

    public void Remove(int id)
    {
        if (!_added.Remove(id) && _started.Remove(id, out var sleep))
        {
            _sorted.Remove(sleep);
        }
    }

    public bool TryTakeDue(out int id)
    {
        // The sleeps of a step start together, so that a pause of the thread cannot reorder them.
        var now = time.GetTimestamp();
        foreach (var (added, (delay, order)) in _added)
        {
            _sorted.Add(
                _started[added] = (Deadline.After(now, time, delay).Timestamp, order, added)
            );
        }

        _added.Clear();
        id = _sorted.Min.Id;
        if (Next.Timestamp > now)
        {
            return false;
        }

        Remove(id);
        return true;
    }
}
