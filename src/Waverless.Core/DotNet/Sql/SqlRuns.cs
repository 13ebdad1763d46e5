using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.Sql;

/// <summary>Joins the database transaction of a function to its run.</summary>
internal static class SqlRuns
{
    extension(INodeHost host)
    {
        /// <summary>Whether the function has requested a database transaction before.</summary>
        /// <remarks>False for workflows, because each step opens its own connection.</remarks>
        public bool UsesTransaction =>
            RunOf(host).Function is { HasExternalTransaction: true, Manifest.IsWorkflow: false };

        /// <inheritdoc cref="DeployedFunction.ConnectsLate"/>
        public bool ConnectsLate
        {
            get => RunOf(host).Function.ConnectsLate;
            set => RunOf(host).Function.ConnectsLate = value;
        }

        /// <summary>The context whose transaction is part of the commit. Null if there is none.</summary>
        public FunctionContext? Joined => RunOf(host).Find<DatabaseCommit>()?.Owner;

        /// <summary>Called when the function requests its database transaction.</summary>
        /// <exception cref="InvocationRefusedException">The function is not atomic.</exception>
        public void DemandTransaction()
        {
            var run = RunOf(host);
            var function = run.Function;
            if (!run.IsAtomic)
            {
                throw new InvocationRefusedException(
                    InvocationStatus.PermissionDenied,
                    $"'{function.Address}' commits each write immediately, so it cannot use a database "
                        + "transaction. Use 'commit: atomic', which is the default."
                );
            }

            function.HasExternalTransaction = true;
        }

        /// <summary>Adds the transaction to the run's commit, and releases its services afterwards.</summary>
        public void Join(
            ISharedTransaction transaction,
            Func<ValueTask> release,
            FunctionContext? owner = null
        )
        {
            var run = RunOf(host);
            run.Detach<ICommitCoordinator>();
            run.Attach(new DatabaseCommit(run, transaction, release) { Owner = owner });
        }

        /// <summary>Called when the function queries rows without a transaction.</summary>
        public void JoinQueries()
        {
            var run = RunOf(host);
            run.Attach<ICommitCoordinator>(new QueryCommit(run));
        }

        /// <summary>Undoes the join. The caller must release the context that is returned.</summary>
        public FunctionContext? TakeJoined() => RunOf(host).Detach<DatabaseCommit>()?.Owner;
    }

    private static InvocationRun RunOf(INodeHost host) => ((InvocationHost)host).Run;
}
