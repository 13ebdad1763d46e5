using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// A key or range on which a commit has recently had a conflict, and its queue. The lock of
/// <see cref="HotKeys"/> protects all members that change.
/// </summary>
internal sealed class HotKey(long number, PartitionId partition, KeyScope scope)
{
    // A function keeps queueing while about one in five of its runs needs the turn.
    private const int CreditPerUse = 4;
    private const int CreditMax = 32;

    private readonly Dictionary<string, (TurnMode Mode, int Credit, bool IsLong)> _functions = [];

    /// <summary>Position in the order in which keys became hot.</summary>
    public long Number => number;

    public PartitionId Partition => partition;

    public KeyScope Scope => scope;

    public List<KeyTurn> Holders { get; } = [];

    public LinkedList<KeyTurn> Waiters { get; } = [];

    /// <summary>Timestamp of the last conflict or wait.</summary>
    public long ContendedAt { get; set; }

    /// <summary>Duration of the recent runs that had a conflict, without their waits for turns.</summary>
    public TimeSpan RunTime { get; set; }

    /// <summary>
    /// Key with a lower number whose turn a run takes first, because runs have taken the two turns in
    /// opposite orders. Null if there is none.
    /// </summary>
    public HotKey? Predecessor { get; set; }

    /// <summary>
    /// Whether a turn has timed out since the last sweep. The holder may have needed a row lock, a
    /// connection or an instance that a waiting run had.
    /// </summary>
    public bool HasStalled { get; set; }

    /// <summary>Returns the turn that a function takes before a read. Null if it takes none.</summary>
    public TurnMode? ModeOf(string function) =>
        _functions.TryGetValue(function, out var known) ? known.Mode : null;

    /// <summary>Returns whether a function's last conflict on the key ended a long run.</summary>
    public bool IsLong(string function) => _functions.GetValueOrDefault(function).IsLong;

    /// <summary>Makes a function queue before it reads the key.</summary>
    public void Enlist(string function, TurnMode mode, bool isLong)
    {
        var known = _functions.GetValueOrDefault(function);
        _functions[function] = (
            known.Mode == TurnMode.Update ? known.Mode : mode,
            Math.Max(known.Credit, CreditPerUse),
            isLong
        );
    }

    /// <summary>Records whether a run needed its turn. Returns true if its function stops queueing.</summary>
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

    public bool CanGrant(TurnMode mode) =>
        Holders.Count == 0 || (mode != TurnMode.Update && Holders[0].Mode == mode);
}

/// <summary>How a run uses a hot key.</summary>
internal enum TurnMode
{
    /// <summary>The run reads the key and writes other keys. Such runs share a turn.</summary>
    Read,

    /// <summary>The run has ended, and its commit writes the key. Such runs share a turn.</summary>
    Write,

    /// <summary>The run reads and writes the key. The turn is exclusive.</summary>
    Update,
}

/// <summary>A run's place in the queue of a hot key. The task completes when the wait ends.</summary>
internal sealed class KeyTurn(RunTurns run, HotKey key, TurnMode mode)
    : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public RunTurns Run => run;

    public HotKey Key => key;

    public TurnMode Mode => mode;

    /// <summary>Null unless the run is waiting.</summary>
    public LinkedListNode<KeyTurn>? Node { get; set; }

    public bool IsHeld { get; set; }

    /// <summary>Whether the wait ended because of the run's deadline or cancellation.</summary>
    public bool HasExpired { get; set; }

    /// <summary>The key that needed this turn first. Null once the run reads this turn's key.</summary>
    public HotKey? Successor { get; set; }
}
