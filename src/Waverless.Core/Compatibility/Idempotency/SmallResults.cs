using Waverless.Invocations;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Compatibility;

/// <summary>Without <c>KeepLargeResults</c>: drops responses above 64 KiB.</summary>
internal sealed class SmallResults(KvLimits limits) : IResultRules
{
    // Upper bound for the size of a receipt without the body.
    private const int OverheadBytes = 1024;

    public int CallBytesMax => TransactionLimits.ResultBytesMax;

    public int ReceiptBytesMax =>
        Math.Min(IdempotencyLimits.ResponseBytesMax, limits.ValueBytesMax - OverheadBytes);

    public InvocationStatus MissingStatus => InvocationStatus.IdempotencyKeyBusy;

    public long RoomAfter(long usedBytes) => TransactionLimits.ResultBytesMax;
}
