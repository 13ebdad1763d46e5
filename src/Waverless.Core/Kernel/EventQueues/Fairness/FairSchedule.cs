using System.Runtime.InteropServices;
using Waverless.Flow;

namespace Waverless.Events;

/// <summary>
/// Selects the fairness key that starts the next event of a function: among those with the highest priority,
/// the key with the least weighted run time. Not thread-safe.
/// </summary>
/// <remarks>
/// This is start-time fair queuing. A key that begins to wait starts at the schedule's virtual time, so it
/// runs next but has no credit for its idle time. A run is charged an estimate when it starts, so that one
/// key does not take all free slots, and the difference when it ends.
/// </remarks>
/// <param name="wake">Called without a lock when a named limit offers a permit to a key.</param>
/// <param name="isPaused">Returns whether a key or its function is paused. Takes no lock.</param>
internal sealed class FairSchedule(Action<KeyAccount> wake, Predicate<string?> isPaused)
{
    // Keys alternate by count if the clock does not advance.
    private const double RunTimeMin = 1e-6;

    private readonly Dictionary<string, KeyAccount> _accounts = new(StringComparer.Ordinal);
    private RankedHeap _ready;
    private double _time;
    private double _runTime = RunTimeMin;
    private long _tickets;

    /// <summary>The share that starts the next event. Null if none can.</summary>
    public LaneShare? First => (LaneShare?)((KeyAccount?)_ready.First)?.Shares.First;

    /// <summary>Number of shares in all lanes.</summary>
    public int ShareCount { get; private set; }

    /// <summary>Number of events in memory that hold their ordering key and wait to start.</summary>
    public int ReadyCount { get; set; }

    /// <summary>Ready events of workflows that are being stopped. An entry can be outdated.</summary>
    public Queue<PendingEvent> Urgent { get; } = new();

    /// <summary>Number of waiting and running events, in memory and on disk.</summary>
    public long Count { get; private set; }

    /// <summary>Events without a key, plus one per key. No quota limits the number of keys.</summary>
    public long SharedCount => _accounts.Count + (Find(null) is { } rest ? rest.Count - 1 : 0);

    public KeyAccount? Find(string? key) => _accounts.GetValueOrDefault(key ?? "");

    /// <summary>Returns the account for a new share.</summary>
    public KeyAccount Open(string? key)
    {
        ref var account = ref CollectionsMarshal.GetValueRefOrAddDefault(
            _accounts,
            key ?? "",
            out _
        );
        account ??= new KeyAccount(wake, isPaused, key);
        account.ShareCount++;
        ShareCount++;
        return account;
    }

    public void Close(LaneShare share)
    {
        Withdraw(share);
        Add(share, -share.Count);
        ReadyCount -= share.ReadyCount;
        share.Account.ShareCount--;
        ShareCount--;
        RemoveIfUnused(share.Account);
    }

    /// <summary>Changes the number of a share's events.</summary>
    public void Add(LaneShare share, long count)
    {
        share.Count += count;
        share.Account.Count += count;
        Count += count;
    }

    /// <summary>Makes a share eligible if it has a ready event.</summary>
    public void Offer(LaneShare share)
    {
        if (share.Index < 0 && share.ReadyCount > 0)
        {
            share.Ticket = ++_tickets;
            share.Account.Shares.Place(share);
            Place(share.Account);
        }
    }

    public void Withdraw(LaneShare share)
    {
        if (share.Index >= 0)
        {
            share.Account.Shares.Remove(share);
            Place(share.Account);
        }
    }

    /// <summary>Holds back a key, or with null lets it start events again.</summary>
    public void SetWait(KeyAccount account, FlowWait? wait)
    {
        account.Wait = wait;
        Place(account);
    }

    public void ClearWaits()
    {
        foreach (var account in _accounts.Values.Where(account => account.Wait is not null))
        {
            SetWait(account, null);
        }
    }

    /// <summary>Records the start of a run, and returns the estimate that it was charged.</summary>
    public double Begin(LaneShare share, double weight)
    {
        var account = share.Account;
        var charge = (account.RunTime > 0 ? account.RunTime : _runTime) / weight;
        account.Running++;

        // A key that waited behind a higher priority has no credit for that time.
        _time = Math.Max(_time, account.UsedTime);
        account.UsedTime = _time + charge;
        account.Ticket = share.Ticket = ++_tickets;
        if (share.Index >= 0)
        {
            account.Shares.Place(share);
        }

        Place(account);
        return charge;
    }

    public void End(KeyAccount account, double charged, TimeSpan elapsed, double weight)
    {
        var seconds = Math.Max(elapsed.TotalSeconds, RunTimeMin);
        account.RunTime =
            account.RunTime > 0 ? (0.75 * account.RunTime) + (0.25 * seconds) : seconds;
        _runTime = (0.75 * _runTime) + (0.25 * seconds);
        account.Running--;
        account.UsedTime = Math.Max(
            account.UsedTime + (seconds / weight) - charged,
            Math.Min(account.UsedTime, _time)
        );
        Place(account);
        if (account.Index < 0 && _ready.Count > 0)
        {
            // Otherwise, a stream of new keys would stop the virtual time and starve the keys ahead of it.
            _time += seconds / weight / (_ready.Count + 1);
        }

        RemoveIfUnused(account);
    }

    private void Place(KeyAccount account)
    {
        if (account.Wait is not null || account.Shares.First is not { } first)
        {
            _ready.Remove(account);
            return;
        }

        if (account.Index < 0 && account.UsedTime <= _time)
        {
            // The key goes before the keys with the same time that have already run.
            account.UsedTime = _time;
            account.Ticket = long.MinValue + ++_tickets;
        }

        account.Priority = first.Priority;
        _ready.Place(account);
    }

    private void RemoveIfUnused(KeyAccount account)
    {
        if (account is { ShareCount: 0, Running: 0 })
        {
            _accounts.Remove(account.Key ?? "");
        }
    }
}
