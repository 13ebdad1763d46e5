using Waverless.Apps;
using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Compatibility;

/// <summary>Without <c>LongTransactions</c>: limits the number of reads, and checks all of them.</summary>
internal sealed class CountedTransactions : ITransactionRules
{
    public int ReadBytesMax => int.MaxValue;

    public TimeSpan? LongRun => null;

    public void AdmitKey(FunctionAddress function, int recorded) =>
        Admit(function, recorded, TransactionLimits.ReadsMax, "keys");

    public void AdmitRange(FunctionAddress function, int recorded) =>
        Admit(function, recorded, TransactionLimits.RangesMax, "ranges");

    public bool ChecksReads(AtomicBuffer writes) => true;

    public bool NeedsCondition(KvKey key) => true;

    public bool CanBackdate(
        DeployedFunction function,
        CatalogSnapshot catalog,
        AtomicBuffer writes
    ) => false;

    private static void Admit(FunctionAddress function, int recorded, int max, string unit)
    {
        if (recorded == max)
        {
            throw TransactionRules.TooManyReads(
                function,
                $"{max} {unit}",
                " 'Waverless:Defaults' 1.2 or later raises this limit."
            );
        }
    }
}
