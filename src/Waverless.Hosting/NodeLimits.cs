using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Hosting;

/// <summary>The limits of the store in a host.</summary>
internal static class NodeLimits
{
    /// <summary>The default age limit of a change log.</summary>
    public static readonly TimeSpan ChangeLogRetention = TimeSpan.FromDays(7);

    /// <summary>The limits for every engine. A batch is limited mainly by its bytes.</summary>
    public static KvLimits OfBatches { get; } =
        new()
        {
            BatchBytesMax = TransactionLimits.BytesMax,
            BatchOperationsMax = TransactionLimits.OperationsMax,
            MessagesMax = TransactionLimits.OperationsMax,
        };

    /// <summary>The limits for the built-in engines, which also store large results.</summary>
    public static KvLimits OfBuiltInEngines { get; } =
        OfBatches with
        {
            ResultBytesMax = TransactionLimits.LargeResultBytesMax,
        };
}
