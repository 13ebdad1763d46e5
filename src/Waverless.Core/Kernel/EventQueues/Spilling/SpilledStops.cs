using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Selects the spilled messages of receivers up to their cancellation or termination, because a paused lane
/// never gets room for them. Many receivers share one pass over the disk. Not thread-safe.
/// </summary>
internal sealed class SpilledStops(LaneIndex index, LaneQueue queue, int perPass)
{
    private const int WaitingMax = 262_144;

    private readonly Queue<(KvKey Key, CommitOrder Stop)> _waiting = new();
    private readonly Dictionary<KvKey, CommitOrder> _pass = [];
    private readonly Stack<(LaneBand Band, CommitOrder From, CommitOrder Last)> _reads = new();

    // The next pass waits for these stops, which limits the events in memory.
    private readonly Queue<PendingEvent> _loaded = new();

    public bool NeedsRead =>
        _reads.Count > 0 || (_waiting.Count > 0 && !index.HasUnseen && HasRoom());

    /// <summary>Called when a stop has been assigned to its share.</summary>
    public void Add(PendingEvent stop)
    {
        if (
            _waiting.Count < WaitingMax
            && (
                index.HasUnseen
                || queue.Keys.Find(stop)?.Ranges is not null
                || index.Order.HasRecorded(stop)
            )
        )
        {
            _waiting.Enqueue((stop.OrderingKey, stop.Order));
        }
    }

    /// <summary>Returns the events that remain to be read in a band. Null for none.</summary>
    public (LaneBand Band, CommitOrder From, CommitOrder Last)? Plan()
    {
        while (_reads.Count == 0 && NeedsRead)
        {
            _pass.Clear();
            while (_pass.Count < perPass && _waiting.TryDequeue(out var next))
            {
                _pass[next.Key] = CommitOrder.Max(next.Stop, _pass.GetValueOrDefault(next.Key));
            }

            foreach (var band in index.Ranges.GroupBy(range => range.Share.Band))
            {
                _reads.Push((band.Key, band.Min(range => range.From), _pass.Values.Max()));
            }
        }

        return _reads.Count > 0 ? _reads.Peek() : null;
    }

    /// <summary>Returns whether the caller must load a spilled event.</summary>
    public bool Select(PendingEvent pending)
    {
        var stop = _pass.GetValueOrDefault(pending.OrderingKey);
        if (pending.Order == stop)
        {
            _loaded.Enqueue(pending);
        }

        return pending.Order <= stop;
    }

    /// <summary>Called after each page, with the position up to which the band was read.</summary>
    public void Advance(CommitOrder last)
    {
        var read = _reads.Pop();
        if (last < read.Last)
        {
            _reads.Push(read with { From = last.Next });
        }

        if (_reads.Count > 0)
        {
            return;
        }

        // The order cannot show that the remaining spilled messages of a receiver follow its stop.
        foreach (var (key, stop) in _pass)
        {
            foreach (var pending in queue.Keys.Find(key)?.Waiting ?? [])
            {
                if (pending.MayOvertake && pending.Order <= stop)
                {
                    pending.MayOvertake = false;
                    pending.Share!.OvertakingCount--;
                }
            }
        }
    }

    private bool HasRoom()
    {
        while (_loaded.TryPeek(out var stop) && stop.Share is null)
        {
            _loaded.Dequeue();
        }

        return _loaded.Count <= perPass;
    }
}
