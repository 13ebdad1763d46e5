using Waverless.Cluster.Messages.Wire;
using Waverless.Flow;

namespace Waverless.Cluster.Limits;

/// <summary>Converts requests for credit and their replies to and from messages.</summary>
internal static class CreditCodec
{
    public static LedgerRequest Encode(CreditRequest request) =>
        new()
        {
            Holder = request.Holder,
            Sequence = request.Sequence,
            Term = request.Time.Term,
            Time = request.Time.Ticks,
            Reports = { request.Reports.Select(Encode) },
        };

    public static CreditRequest Decode(LedgerRequest request, NodeId from) =>
        new(
            request.Holder,
            request.Sequence,
            new(request.Term, request.Time),
            [.. request.Reports.Select(Decode)],
            from.Value
        );

    public static LedgerReply Encode(CreditReply reply) =>
        new()
        {
            Term = reply.Time.Term,
            Time = reply.Time.Ticks,
            Grants = { reply.Grants.Select(Encode) },
        };

    public static CreditReply Decode(LedgerReply reply) =>
        new(new(reply.Term, reply.Time), [.. reply.Grants.Select(Decode)]);

    public static LedgerBucket Encode(BucketId bucket) =>
        bucket.Key is null
            ? new() { Limit = bucket.Limit }
            : new() { Limit = bucket.Limit, Key = bucket.Key };

    public static BucketId Decode(LedgerBucket bucket) =>
        new(bucket.Limit, bucket.HasKey ? bucket.Key : null);

    private static LedgerReport Encode(CreditReport report) =>
        new()
        {
            Bucket = Encode(report.Bucket),
            Slots = Encode(report.Slots),
            Rate = Encode(report.Rate),
            Starts = { report.Starts.Select(Encode) },
            Waited = report.Waited ?? -1,
            Circuit = (int)report.Circuit,
            Acknowledged = report.Acknowledged,
            Span = report.Span,
            Cost = report.Cost,
            HasCalls = report.HasCalls,
            IsIdle = report.IsIdle,
            Hold = report.Hold,
            KeyHold = report.KeyHold,
            Pause = report.Pause,
            IsProbing = report.IsProbing,
            Resumed = report.Resumed,
        };

    private static CreditReport Decode(LedgerReport report) =>
        new(Decode(report.Bucket))
        {
            Slots = Decode(report.Slots),
            Rate = Decode(report.Rate),
            Starts = [.. report.Starts.Select(Decode)],
            Waited = report.Waited < 0 ? null : report.Waited,
            Circuit = (CircuitChange)report.Circuit,
            Acknowledged = report.Acknowledged,
            Span = report.Span,
            Cost = report.Cost,
            HasCalls = report.HasCalls,
            IsIdle = report.IsIdle,
            Hold = report.Hold,
            KeyHold = report.KeyHold,
            Pause = report.Pause,
            IsProbing = report.IsProbing,
            Resumed = report.Resumed,
        };

    private static LedgerGrant Encode(CreditGrant grant) =>
        new()
        {
            SlotsHeld = grant.Slots.Held,
            SlotsTarget = grant.Slots.Target,
            RateHeld = grant.Rate.Held,
            RateTarget = grant.Rate.Target,
            Starts = { grant.Starts.Select(Encode) },
            ExhaustedAgo = grant.ExhaustedAgo ?? -1,
            FreeIn = grant.FreeIn,
            IsContended = grant.IsContended,
            IsUnsettled = grant.IsUnsettled,
            Hold = grant.Hold,
            KeyHold = grant.KeyHold,
            IsOpen = grant.IsOpen,
            CanProbe = grant.CanProbe,
        };

    private static CreditGrant Decode(LedgerGrant grant) =>
        new()
        {
            Slots = new(grant.SlotsHeld, grant.SlotsTarget),
            Rate = new(grant.RateHeld, grant.RateTarget),
            Starts = [.. grant.Starts.Select(Decode)],
            ExhaustedAgo = grant.ExhaustedAgo < 0 ? null : grant.ExhaustedAgo,
            FreeIn = grant.FreeIn,
            IsContended = grant.IsContended,
            IsUnsettled = grant.IsUnsettled,
            Hold = grant.Hold,
            KeyHold = grant.KeyHold,
            IsOpen = grant.IsOpen,
            CanProbe = grant.CanProbe,
        };

    private static LedgerDemand Encode(CreditDemand demand) =>
        new()
        {
            Max = demand.Max,
            Kept = demand.Kept,
            Used = demand.Used,
            Wanted = demand.Wanted,
        };

    private static CreditDemand Decode(LedgerDemand demand) =>
        new(demand.Max, demand.Kept, demand.Used, demand.Wanted);

    private static LedgerStart Encode(RateEntry start) =>
        new() { At = start.At, Cost = start.Cost };

    private static RateEntry Decode(LedgerStart start) => new(start.At, start.Cost);
}
