using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// A key or range on which a commit has recently had a conflict, and its queue. The lock of
/// <see cref="HotKeys"/> protects all members that change.
/// </summary>
internal sealed class HotKey(long number, PartitionId partition, KeyScope scope)
{
    // A function keeps queueing while about one in five of its runs needs the hold.
    private const int CreditPerUse = 4;
    private const int CreditMax = 32;

    private readonly Dictionary<string, (HoldMode Mode, int Credit, bool IsLong)> _functions = [];

    /// <summary>Position in the order in which keys became hot.</summary>
    public long Number => number;

    public PartitionId Partition => partition;

    public KeyScope Scope => scope;

    public List<KeyHold> Holders { get; } = [];

    public LinkedList<KeyHold> Waiters { get; } = [];

    /// <summary>Timestamp of the last conflict or wait.</summary>
    public long ContendedAt { get; set; }

    /// <summary>Duration of the recent runs that had a conflict, without their waits for holds.</summary>
    public TimeSpan RunTime { get; set; }

    /// <summary>
    /// Key with a lower number whose hold a run takes first, because runs have taken the two holds in
    /// opposite orders. Null if there is none.
    /// </summary>
    public HotKey? Predecessor { get; set; }

    /// <summary>
    /// Whether a hold has timed out since the last sweep. The holder may have needed a row lock, a
    /// connection or an instance that a waiting run had.
    /// </summary>
    public bool HasStalled { get; set; }

    /// <summary>Returns the hold that a function takes before a read. Null if it takes none.</summary>
    public HoldMode? ModeOf(string function) =>
        _functions.TryGetValue(function, out var known) ? known.Mode : null;

    /// <summary>Returns whether a function's last conflict on the key ended a long run.</summary>
    public bool IsLong(string function) => _functions.GetValueOrDefault(function).IsLong;

    /// <summary>Makes a function queue before it reads the key.</summary>
    public void Enlist(string function, HoldMode mode, bool isLong)
    {
        var known = _functions.GetValueOrDefault(function);
        _functions[function] = (
            known.Mode == HoldMode.Update ? known.Mode : mode,
            Math.Max(known.Credit, CreditPerUse),
            isLong
        );
    }

    /// <summary>Records whether a run needed its hold. Returns true if its function stops queueing.</summary>
    public bool RecordUse(string function, bool wasNeeded)
    {
        if (!_functions.TryGetValue(function, out var known))
        {
            return false;
        }

        var credit = Math.Min(CreditMax, known.Credit + (wasNeeded ? CreditPerUse : -1));
        _functions[function] = known with { Credit = credit };
        return credit == 0 && _functions.Remove(function);
    }

    public bool CanGrant(HoldMode mode) =>
        Holders.Count == 0 || (mode != HoldMode.Update && Holders[0].Mode == mode);
}

/// <summary>How a run uses a hot key.</summary>
internal enum HoldMode
{
    /// <summary>The run reads the key and writes other keys. Such runs share a hold.</summary>
    Read,

    /// <summary>The run has ended, and its commit writes the key. Such runs share a hold.</summary>
    Write,

    /// <summary>The run reads and writes the key. The hold is exclusive.</summary>
    Update,
}

/// <summary>A run's place in the queue of a hot key. The task completes when the wait ends.</summary>
internal sealed class KeyHold(RunHolds run, HotKey key, HoldMode mode)
    : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public RunHolds Run => run;

    public HotKey Key => key;

    public HoldMode Mode => mode;

    /// <summary>Null unless the run is waiting.</summary>
    public LinkedListNode<KeyHold>? Node { get; set; }

    public bool IsHeld { get; set; }

    /// <summary>Whether the wait ended because of the run's deadline or cancellation.</summary>
    public bool HasExpired { get; set; }

    /// <summary>The key that needed this hold first. Null once the run reads this hold's key.</summary>
    public HotKey? Successor { get; set; }
}
