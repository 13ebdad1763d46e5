using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Transactions;

/// <summary>Decides how large a transaction can be, and which of its reads the commit checks.</summary>
internal interface ITransactionRules
{
    /// <summary>Maximum size of the keys and ranges that a run records.</summary>
    int ReadBytesMax { get; }

    /// <summary>Duration from which a run must not delay requests. Null if there is none.</summary>
    TimeSpan? LongRun { get; }

    /// <summary>Throws if a run cannot record a further key.</summary>
    void AdmitKey(FunctionAddress function, int recorded) { }

    /// <summary>Throws if a run cannot record a further range.</summary>
    void AdmitRange(FunctionAddress function, int recorded) { }

    /// <summary>Throws if messages do not fit into the commit.</summary>
    void AdmitMessages(AtomicBuffer writes, IReadOnlyList<Message> messages) { }

    /// <summary>Returns whether a commit without external effects has conditions for its reads.</summary>
    bool ChecksReads(AtomicBuffer writes);

    /// <summary>Returns whether a serializable run needs a condition for a key.</summary>
    bool NeedsCondition(KvKey key);

    /// <inheritdoc cref="Backdating.Allows"/>
    bool CanBackdate(DeployedFunction function, CatalogSnapshot catalog, AtomicBuffer writes);
}

/// <summary>Limits transactions by their bytes, and omits needless conditions.</summary>
internal sealed class TransactionRules(CommitPipeline commits) : ITransactionRules
{
    public int ReadBytesMax => commits.Limits.BatchBytesMax / 4;

    public TimeSpan? LongRun => TransactionLimits.LongRun;

    public static InvocationRefusedException TooManyReads(
        FunctionAddress function,
        string bound,
        string advice = ""
    ) =>
        new(
            InvocationStatus.TooManyReads,
            $"'{function}' read more than {bound} in one run. Scan a single range, which can "
                + $"contain any number of keys, or use 'isolation: snapshot'.{advice}"
        );

    public void AdmitMessages(AtomicBuffer writes, IReadOnlyList<Message> messages) =>
        writes.Reserve(messages, commits);

    public bool ChecksReads(AtomicBuffer writes) => !writes.IsReadOnly;

    // Many unique values share a guard, and the condition on the scanned range already finds a duplicate.
    public bool NeedsCondition(KvKey key) => !DerivedKeys.IsGuard(key.Span);

    public bool CanBackdate(
        DeployedFunction function,
        CatalogSnapshot catalog,
        AtomicBuffer writes
    ) => Backdating.Allows(function, catalog, writes);
}
