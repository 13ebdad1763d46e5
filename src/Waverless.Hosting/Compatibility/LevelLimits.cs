using Waverless.Compatibility;
using Waverless.Kv;
using Waverless.Storage;
using Waverless.Transactions;

namespace Waverless.Hosting;

/// <summary>Selects the limits that depend on the behaviors of a host.</summary>
internal static class LevelLimits
{
    public static StorageLimits OfStorage(Behaviors behaviors) =>
        new() { Kv = OfBatches(behaviors), ChangeLogBytesMax = behaviors.ChangeLogBytesMax };

    /// <param name="behaviors">Behaviors of the host.</param>
    /// <param name="isRepartitionable">Whether the engine is of the kind that stores large results.</param>
    public static KvLimits OfNode(Behaviors behaviors, bool isRepartitionable)
    {
        var limits = OfBatches(behaviors);
        return isRepartitionable
            ? limits with
            {
                ResultBytesMax = TransactionLimits.LargeResultBytesMax,
            }
            : limits;
    }

    private static KvLimits OfBatches(Behaviors behaviors) =>
        behaviors.LongTransactions
            ? new()
            {
                BatchBytesMax = TransactionLimits.BytesMax,
                BatchOperationsMax = TransactionLimits.OperationsMax,
                MessagesMax = TransactionLimits.OperationsMax,
            }
            : new();
}
