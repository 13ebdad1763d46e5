namespace Waverless.Flow;

/// <summary>Connects the limiter to the other nodes.</summary>
internal interface ICreditPeers
{
    /// <summary>Sends a request to the node that has the ledger. Throws if the request fails.</summary>
    Task<CreditReply> RequestAsync(CreditRequest request);

    /// <summary>Returns the ledger's time according to the other nodes that respond.</summary>
    Task<LedgerTime[]> ReadTimesAsync();

    /// <summary>Asks a node to report buckets early. The message can be lost.</summary>
    void Recall(uint node, IReadOnlyList<BucketId> buckets);
}

/// <summary>Identifies a bucket. The key is null for the total.</summary>
internal readonly record struct BucketId(string Limit, string? Key);

/// <summary>A reading of the ledger's clock. The term changes when a system clock sets it.</summary>
internal readonly record struct LedgerTime(long Term, long Ticks);

/// <summary>The values are part of the wire format.</summary>
internal enum CircuitChange
{
    None = 0,
    Opened = 1,
    Closed = 2,
}

/// <summary>Reports the use of buckets, and asks for credit.</summary>
/// <param name="Holder">Boot id of the sender.</param>
/// <param name="Sequence">Increases with each request of the holder.</param>
/// <param name="Time">A lower bound of the ledger's time.</param>
/// <param name="Reports">The buckets.</param>
/// <param name="Node">The sender. 0 on a single node.</param>
internal sealed record CreditRequest(
    ulong Holder,
    long Sequence,
    LedgerTime Time,
    IReadOnlyList<CreditReport> Reports,
    uint Node = 0
);

/// <summary>Has one grant for each report of the request.</summary>
internal sealed record CreditReply(LedgerTime Time, IReadOnlyList<CreditGrant> Grants);

/// <summary>A node's demand for slots or for a rate.</summary>
/// <param name="Max">The limit as the node knows it. 0 if there is none.</param>
/// <param name="Kept">Credit that the node keeps. The rest is returned.</param>
/// <param name="Used">Part of the credit that is in use.</param>
/// <param name="Wanted">Credit that the node could use.</param>
internal readonly record struct CreditDemand(long Max, long Kept, long Used, long Wanted);

/// <summary>A node's credit for slots or for a rate.</summary>
/// <param name="Held">Credit that no other node gets.</param>
/// <param name="Target">Credit that the node should have. The node returns any excess.</param>
internal readonly record struct CreditShare(long Held, long Target)
{
    public long Usable => Math.Min(Held, Target);
}

/// <summary>The state of a bucket on a node. Times are ticks, relative to the message.</summary>
internal sealed record CreditReport(BucketId Bucket)
{
    /// <summary>Sequence number of the last request whose grant has arrived.</summary>
    public long Acknowledged { get; init; }

    public CreditDemand Slots { get; init; }

    public CreditDemand Rate { get; init; }

    /// <summary>Length of the rate's window.</summary>
    public long Span { get; init; }

    /// <summary>The starts that were made with the returned credit.</summary>
    public IReadOnlyList<RateEntry> Starts { get; init; } = [];

    /// <summary>Cost of the next run.</summary>
    public long Cost { get; init; } = 1;

    /// <summary>Duration of the longest wait. Null if no work waits.</summary>
    public long? Waited { get; init; }

    /// <summary>Whether a call waits for <see cref="CreditGrant.ExhaustedAgo"/>.</summary>
    public bool HasCalls { get; init; }

    /// <summary>Whether the node wants no more credit.</summary>
    public bool IsIdle { get; init; }

    /// <summary>Time for which all nodes must start no runs.</summary>
    public long Hold { get; init; }

    /// <summary>Time for which all nodes must also ask for the credit of keys.</summary>
    public long KeyHold { get; init; }

    public CircuitChange Circuit { get; init; }

    /// <summary>Pause of the circuit breaker. 0 if there is none.</summary>
    public long Pause { get; init; }

    public bool IsProbing { get; init; }

    /// <summary>Version of the last resume of the limit. A new version ends the hold.</summary>
    public long Resumed { get; init; }
}

/// <summary>The response to a report. Times are ticks, relative to the message.</summary>
internal sealed record CreditGrant
{
    public CreditShare Slots { get; init; }

    public CreditShare Rate { get; init; }

    /// <summary>Earlier starts that still count against the added credit.</summary>
    public IReadOnlyList<RateEntry> Starts { get; init; } = [];

    /// <summary>Time until the rate admits the next run. 0 if that is unknown or possible now.</summary>
    public long FreeIn { get; init; }

    /// <summary>Age of the reports which show that the limit is reached. Null if it is not.</summary>
    public long? ExhaustedAgo { get; init; }

    /// <summary>Whether work waits on another node.</summary>
    public bool IsContended { get; init; }

    /// <summary>Whether the division of the credit is about to change.</summary>
    public bool IsUnsettled { get; init; }

    public long Hold { get; init; }

    public long KeyHold { get; init; }

    public bool IsOpen { get; init; }

    public bool CanProbe { get; init; }
}
