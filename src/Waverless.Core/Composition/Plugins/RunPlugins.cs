using Waverless.Apps;
using Waverless.Entities.Storing;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Transactions;

namespace Waverless.Compatibility;

/// <summary>Selects the rules for runs at a node's level of defaults.</summary>
internal static class RunPlugins
{
    public static ITransactionRules TransactionsOf(CommitPipeline commits, Behaviors behaviors) =>
        behaviors.LongTransactions ? new TransactionRules(commits) : new CountedTransactions();

    public static IBatchRules BatchesOf(Behaviors behaviors) =>
        behaviors.StrictBatches ? new BatchRules() : new InferredBatches(behaviors.Traps);

    public static void AddTo(Plugins plugins, Behaviors behaviors, KvLimits limits)
    {
        plugins.Add(
            behaviors.StrictBatches ? new ManagedBatches() : new InferredBatches(behaviors.Traps),
            behaviors.KeepLargeResults ? new ResultRules(limits) : new SmallResults(limits),
            behaviors.JoinServices ? new JoinRule() : new SeparateServices(behaviors.Traps),
            behaviors.JoinHostCode ? new HostSendRule() : new EarlierHostSends(behaviors.JoinTraps)
        );
        if (behaviors.CompleteReads)
        {
            plugins.Add(new BlobReads(), new MergingScanRouter());
        }

        if (behaviors.StrictEntities)
        {
            plugins.Add(new FormerKeyMarker());
        }
    }
}
