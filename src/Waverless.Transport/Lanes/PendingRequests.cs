namespace Waverless.Transport.Lanes;

/// <summary>
/// The requests of a channel that wait for replies, by id. An id consists of a slot index and a
/// counter, so that a late reply never matches a newer request in the same slot. Thread-safe.
/// </summary>
internal sealed class PendingRequests
{
    private const int SlotBits = 20;
    private const ulong SlotMask = (1 << SlotBits) - 1;
    private const int InitialSlots = 64;

    private readonly Lock _gate = new();
    private readonly Stack<int> _free = new();
    private PendingRequest?[] _slots = [];
    private ulong _uses;
    private int _count;
    private bool _isClosed;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Adds a request and sets its id. Returns false if the channel is closed.</summary>
    public bool TryAdd(PendingRequest request)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return false;
            }

            if (!_free.TryPop(out var place))
            {
                place = Grow();
            }

            request.Id = (++_uses << SlotBits) | (uint)place;
            _slots[place] = request;
            _count++;
            return true;
        }
    }

    /// <summary>
    /// Removes and returns a request, which the caller must complete. Null if it was already
    /// removed.
    /// </summary>
    public PendingRequest? Take(ulong id)
    {
        var place = (int)(id & SlotMask);
        lock (_gate)
        {
            if (place >= _slots.Length || _slots[place] is not { } request || request.Id != id)
            {
                return null;
            }

            Remove(place);
            return request;
        }
    }

    /// <summary>Removes all requests that have timed out.</summary>
    public void TakeExpired(long now, List<PendingRequest> into)
    {
        if (Count == 0)
        {
            return;
        }

        lock (_gate)
        {
            for (var place = 0; place < _slots.Length; place++)
            {
                if (_slots[place] is { } request && request.Deadline <= now)
                {
                    Remove(place);
                    into.Add(request);
                }
            }
        }
    }

    /// <summary>Removes all requests and rejects new ones.</summary>
    public List<PendingRequest> Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            List<PendingRequest> rest = [.. _slots.OfType<PendingRequest>()];
            Array.Clear(_slots);
            _count = 0;
            return rest;
        }
    }

    private void Remove(int place)
    {
        _slots[place] = null;
        _free.Push(place);
        _count--;
    }

    private int Grow()
    {
        var first = _slots.Length;
        Array.Resize(ref _slots, Math.Max(InitialSlots, 2 * first));
        for (var place = _slots.Length - 1; place > first; place--)
        {
            _free.Push(place);
        }

        return first;
    }
}
