using Waverless.Runtime;
using Waverless.Sql;

namespace Waverless.Compatibility;

/// <summary>Before 1.3, a context alone refuses a send, and a host without an outbox refuses none.</summary>
internal sealed class EarlierHostSends(TrapWarnings traps) : IHostSendRule
{
    public void Check(HostTransactions? scope, IWorkOutbox? outbox, bool isSend)
    {
        if (outbox is null)
        {
            if (isSend && traps.IsWatched(nameof(Behaviors.JoinHostCode)) && IsInTransaction(scope))
            {
                traps.Report(
                    nameof(Behaviors.JoinHostCode),
                    "Host code has enqueued work in a transaction or save. "
                        + "The work also runs after a rollback."
                );
            }

            return;
        }

        var refusal =
            isSend && HostTransactions.ContextsOf(scope) is not []
                ? "The calling code has a DbContext but no transaction, so its rows and this work would "
                    + "commit separately. Call Database.BeginTransaction first, or name another "
                    + "transaction with InTransaction(transaction)."
                : HostSendRule.FindUnjoined(scope, outbox, isSend);
        if (refusal is not null)
        {
            throw new InvalidOperationException($"{refusal} {JoinedService.Advice}");
        }
    }

    private static bool IsInTransaction(HostTransactions? scope)
    {
        try
        {
            return HostSendRule.FindUnjoined(scope, outbox: null, isSend: true) is not null;
        }
        catch (InvalidOperationException)
        {
            // Several transactions are open, or a TransactionScope waits for its disposal.
            return true;
        }
    }
}
