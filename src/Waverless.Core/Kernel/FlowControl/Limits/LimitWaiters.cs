namespace Waverless.Flow;

/// <summary>The place of a waiter in the queue of a bucket.</summary>
internal readonly record struct WaitPlace(WaitTicket Ticket, Charge Charge)
{
    public LimitBucket Bucket => Charge.Bucket;

    public long Cost => Charge.Cost;
}

/// <summary>A waiter's rank, which lasts until the waiter starts a run or loses interest.</summary>
internal sealed class WaitTicket(ILimitWaiter waiter, long number, long since)
{
    public ILimitWaiter Waiter => waiter;

    public long Number => number;

    public bool IsImmediate => waiter is LimitCall { IsImmediate: true };

    public long Since => since;

    public List<LinkedListNode<WaitPlace>> Places { get; } = [];

    public List<Charge> Pinned { get; } = [];

    /// <summary>The bucket that refused last.</summary>
    public LimitBucket? Blocker { get; set; }

    /// <summary>Number of times that the waiter was first at one limit and another refused.</summary>
    public int Misses { get; set; }

    /// <summary>Whether the waiter was woken and has not been refused since.</summary>
    public bool IsWoken { get; set; }
}

/// <summary>
/// Queues refused work, and wakes it in order. The cost of a waiter is reserved against later work.
/// The caller holds the limiter's lock, except for <see cref="Wake"/>.
/// </summary>
internal sealed class LimitWaiters
{
    /// <summary>Misses after which a waiter reserves its cost in all of its limits.</summary>
    private const int MissesMax = 2;

    /// <summary>Number of waiters that one thread wakes before it returns to its own work.</summary>
    private const int WakesMax = 64;

    private readonly LimitParts _parts;
    private readonly Action<LimitBucket, long> _review;
    private readonly BucketAlarms _alarms;
    private readonly Dictionary<ILimitWaiter, WaitTicket> _tickets = new(
        ReferenceEqualityComparer.Instance
    );
    private readonly Queue<LimitBucket> _signalled = new();
    private readonly Queue<WaitTicket> _forced = new();
    private long _number;
    private bool _isWaking;

    /// <param name="parts">Dependencies.</param>
    /// <param name="review">Called when the demand for a bucket may have changed.</param>
    public LimitWaiters(LimitParts parts, Action<LimitBucket, long> review)
    {
        (_parts, _review) = (parts, review);
        _alarms = new BucketAlarms(
            parts,
            bucket =>
            {
                Signal(bucket);
                WakeLater();
            }
        );
    }

    /// <summary>Returns the cost of the waiters that come before a waiter.</summary>
    public long ReservedBefore(ILimitWaiter waiter, LimitBucket bucket)
    {
        if (bucket.WaitingCost == 0 || !_tickets.TryGetValue(waiter, out var ticket))
        {
            return bucket.WaitingCost;
        }

        var cost = 0L;
        var node = bucket.Waiters.First;
        for (; node is not null && node.Value.Ticket.Number < ticket.Number; node = node.Next)
        {
            cost += node.Value.Cost;
        }

        return cost;
    }

    /// <summary>Queues a waiter at the bucket that has refused it.</summary>
    public void Add(ILimitWaiter waiter, Charge refused, ReadOnlySpan<Charge> all, long now)
    {
        if (!_tickets.TryGetValue(waiter, out var ticket))
        {
            // Work that holds a slot must not wait behind work that needs this slot.
            var number = ++_number;
            foreach (var charge in all)
            {
                number |= charge.IsRateOnly ? long.MinValue : 0;
            }

            _tickets[waiter] = ticket = new WaitTicket(waiter, number, now);
        }

        var blocker = refused.Bucket;
        var isTotal = blocker.Key is null;
        if (ticket is { IsWoken: true, Blocker: { } last } && last.Limit != blocker.Limit)
        {
            ticket.Misses++;
        }

        Leave(ticket, blocker, now);
        (ticket.Blocker, ticket.IsWoken) = (blocker, false);
        Enter(ticket, refused);
        foreach (var charge in blocker.HeldUntil > now || blocker.IsOpen ? [] : all)
        {
            var bucket = charge.Bucket;
            if (isTotal && bucket.Key is not null)
            {
                // Otherwise, two nodes could swap the credit of the key and of the total forever.
                bucket.Pins.Add(charge.Cost);
                ticket.Pinned.Add(charge);
            }
            else if (
                ticket.Misses >= MissesMax
                && bucket != blocker
                && isTotal == (bucket.Key is null)
            )
            {
                Enter(ticket, charge);
            }
        }

        if (FindReady(blocker, now) is not null)
        {
            Signal(blocker);
        }
    }

    public void Remove(ILimitWaiter waiter, long now)
    {
        if (_tickets.Count > 0 && _tickets.Remove(waiter, out var ticket))
        {
            ticket.IsWoken = false;
            Leave(ticket, null, now);
        }
    }

    /// <summary>Records that waiters of a bucket may be able to start.</summary>
    public void Signal(LimitBucket bucket)
    {
        if (bucket.Waiters.Count > 0 && !bucket.IsSignalled)
        {
            bucket.IsSignalled = true;
            _signalled.Enqueue(bucket);
        }
    }

    /// <summary>Makes a waiter try again, even if it will be refused.</summary>
    public void Force(WaitTicket ticket) => _forced.Enqueue(ticket);

    /// <summary>Wakes the waiters that may have to wait elsewhere, and signals the others.</summary>
    public void Reconsider(LimitBucket bucket)
    {
        // A refusal takes time in proportion to the waiter's place, so not all waiters are forced.
        foreach (var (index, place) in bucket.Waiters.Index())
        {
            if (
                index < WakesMax
                || place.Cost > bucket.Limit.CostMax
                || bucket != bucket.Limit.Total
            )
            {
                Force(place.Ticket);
            }
        }

        Signal(bucket);
    }

    /// <summary>Returns true if the caller must call <see cref="Wake"/>.</summary>
    public bool TryBeginWake()
    {
        var begins = !_isWaking && _signalled.Count + _forced.Count > 0;
        _isWaking |= begins;
        return begins;
    }

    /// <summary>Wakes the signalled waiters in the background.</summary>
    public void WakeLater()
    {
        if (TryBeginWake())
        {
            StartWake();
        }
    }

    public void Wake()
    {
        for (var i = 0; i < WakesMax; i++)
        {
            WaitTicket? ticket;
            lock (_parts.Gate)
            {
                if ((ticket = TakeNext(_parts.Now)) is null)
                {
                    _isWaking = false;
                    return;
                }

                ticket.IsWoken = true;
            }

            try
            {
                ticket.Waiter.Wake();
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                _parts.Tasks.Health.Crash("named limits", failure);
            }

            lock (_parts.Gate)
            {
                if (ticket.IsWoken)
                {
                    if (
                        ticket.Blocker is { Key: not null, Credit: { } credit }
                        && ticket.Waiter.HasWork
                    )
                    {
                        credit.OnUnused(ticket.Waiter, ticket.Places[0].Value.Cost, _parts.Now);
                    }

                    Remove(ticket.Waiter, _parts.Now);
                }
            }
        }

        StartWake();
    }

    public void Stop() => _alarms.Stop();

    private void StartWake() =>
        _parts.Tasks.Start(() =>
        {
            Wake();
            return Task.CompletedTask;
        });

    private WaitTicket? TakeNext(long now)
    {
        while (_signalled.TryDequeue(out var bucket))
        {
            bucket.IsSignalled = false;
            if (FindReady(bucket, now) is { } ready)
            {
                return ready;
            }

            _review(bucket, now);
        }

        while (_forced.TryDequeue(out var ticket))
        {
            if (ticket.Places.Count > 0)
            {
                return ticket;
            }
        }

        return null;
    }

    private WaitTicket? FindReady(LimitBucket bucket, long now)
    {
        var reserved = 0L;
        foreach (var place in bucket.Waiters)
        {
            if (!Fits(place, reserved, now))
            {
                break;
            }

            if (place.Ticket.Places.Count == 1 || IsReadyEverywhere(place.Ticket, now))
            {
                return place.Ticket;
            }

            reserved += place.Cost;
        }

        return null;
    }

    // A waiter whose other limit is held back is woken too, so that it gives up its reservations.
    private bool IsReadyEverywhere(WaitTicket ticket, long now) =>
        ticket.Places.Exists(node => node.Value.Bucket.HeldUntil > now)
        || ticket.Places.TrueForAll(node =>
            Fits(node.Value, ReservedBefore(ticket.Waiter, node.Value.Bucket), now)
        );

    private bool Fits(WaitPlace place, long reserved, long now)
    {
        var shortage = place.Charge.Check(reserved, now);
        if (shortage is { Until: var until } && until > now)
        {
            _alarms.Set(place.Bucket, until);
        }

        return shortage is null;
    }

    private static void Enter(WaitTicket ticket, Charge charge)
    {
        var (queue, place) = (charge.Bucket.Waiters, new WaitPlace(ticket, charge));
        var before = queue.First?.Value.Ticket.Number > ticket.Number ? null : queue.Last;
        while (before is not null && before.Value.Ticket.Number > ticket.Number)
        {
            before = before.Previous;
        }

        ticket.Places.Add(before is null ? queue.AddFirst(place) : queue.AddAfter(before, place));
        charge.Bucket.WaitingCost += charge.Cost;
        charge.Bucket.WaitingCalls += ticket.IsImmediate ? 1 : 0;
    }

    private void Leave(WaitTicket ticket, LimitBucket? returnsTo, long now)
    {
        foreach (var node in ticket.Places)
        {
            var bucket = node.Value.Bucket;
            bucket.Waiters.Remove(node);
            bucket.WaitingCost -= node.Value.Cost;
            bucket.WaitingCalls -= ticket.IsImmediate ? 1 : 0;
            if (bucket == returnsTo)
            {
                continue;
            }

            Signal(bucket);
            if (ticket.Waiter is not LimitCall)
            {
                bucket.Credit?.WaitedAt = now;
            }

            if (bucket.Waiters.Count == 0)
            {
                _alarms.Clear(bucket);
                _review(bucket, now);
            }
        }

        ticket.Pinned.ForEach(static pin => pin.Bucket.Pins.Remove(pin.Cost));
        ticket.Pinned.Clear();
        ticket.Places.Clear();
    }
}
