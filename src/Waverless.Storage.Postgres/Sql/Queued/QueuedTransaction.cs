using Npgsql;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Sql;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// The queued statements of a run. They commit in a group. If the group leaves them out, they run in the
/// run's own transaction, which alone decides whether they fail.
/// </summary>
internal sealed class QueuedTransaction : ISharedTransaction, IPrecedingTransaction
{
    /// <summary>Most statements that a run can queue.</summary>
    public const int StatementsMax = 1_000_000;

    private const int StatementsPerTrip = 1_000;

    private readonly Lock _gate = new();
    private List<QueuedStatement> _unsent = [];
    private ISharedTransaction? _own;
    private TransactionFailure? _failure;
    private bool _changesOnlyRows = true;
    private bool _isClosed;

    /// <summary>The scope that has ended last, and the token that interrupts its run.</summary>
    public (
        FunctionDatabase Database,
        FunctionContext Context,
        CancellationToken Token
    ) Owner { get; set; }

    /// <summary>Number of statements, including those that were sent.</summary>
    public int Count { get; private set; }

    public bool CanShare => _changesOnlyRows && Count <= SqlGroups.StatementsMax;

    public bool IsQueued => true;

    public bool IsChecked => false;

    public bool IsIndependent { get; set; }

    public Action? OnStaged { get; set; }

    public TransactionFailure? Failure => _failure ?? _own?.Failure;

    public Task WhenIdle => _own?.WhenIdle ?? Task.CompletedTask;

    private InvocationRun Run => ((InvocationHost)Owner.Context.Host).Run;

    public void Add(QueuedStatement statement, FunctionContext context)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                throw CallGate.Ended(context.Address);
            }

            if (Count == StatementsMax)
            {
                throw new InvalidOperationException(
                    $"'{context.Address}' has queued {StatementsMax} statements, which is the limit. "
                        + "Pass arrays to one statement, or divide the work into several runs."
                );
            }

            _unsent.Add(statement);
            _changesOnlyRows &= statement.CanShare;
            Count++;
        }
    }

    /// <summary>Refuses further statements. Returns whether all statements were sent.</summary>
    public bool Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            return _unsent.Count == 0;
        }
    }

    /// <summary>Runs the statements in the run's own transaction.</summary>
    public async Task SendAsync(NpgsqlTransaction transaction, CancellationToken ct)
    {
        List<QueuedStatement> statements;
        lock (_gate)
        {
            (statements, _unsent) = (_unsent, []);
        }

        foreach (var chunk in statements.Chunk(StatementsPerTrip))
        {
            await using var batch = new NpgsqlBatch(transaction.Connection, transaction);
            Array.ForEach(chunk, one => batch.BatchCommands.Add(one.ToCommand()));
            await batch.ExecuteNonQueryAsync(ct).ConfigureAwait(false);
        }
    }

    public ValueTask<bool> CompleteAsync(bool mayDefer = false) => new(!Close());

    public async ValueTask CommitAsync()
    {
        var outcome = CanShare
            ? await Join().CommitAsync(null, default)
            : LogOutcome.TransactionFailed;
        if (outcome == LogOutcome.Unknown)
        {
            _failure = new(
                InvocationStatus.StorageFailed,
                "It is unknown whether the database has committed the transaction."
            );
        }
        else if (outcome != LogOutcome.Written && await TryRunAloneAsync())
        {
            await _own!.CommitAsync();
        }
    }

    public async ValueTask<CommitResult> CommitFirstAsync(
        PartitionId home,
        Commit commit,
        CommitOrigin origin
    )
    {
        var (commits, app, operations) = (Run.Commits, Owner.Context.Address.App, commit.Mark());
        if (CanShare)
        {
            commit.Transaction = Join();
            var result = await commits.CommitAsync(
                app,
                home,
                commit,
                origin,
                CancellationToken.None
            );
            if (result.Rejection != CommitRejection.TransactionFailed)
            {
                return result;
            }

            commit.ResetTo(operations);
        }

        if (!await TryRunAloneAsync())
        {
            return CommitResult.Rejected(CommitRejection.TransactionFailed, Failure!.Reason);
        }

        commit.Transaction = _own;
        return await commits.CommitAsync(app, home, commit, origin, CancellationToken.None);
    }

    private GroupMember Join() =>
        new(Owner.Database.Groups, Owner.Context.Address.Function, _unsent)
        {
            IsIndependent = IsIndependent,
        };

    private async Task<bool> TryRunAloneAsync()
    {
        var (database, context, ct) = Owner;
        try
        {
            await SendAsync(await database.BeginAfterEndAsync(ct), ct);
            _own = database.Transaction!;
            (_own.IsIndependent, _own.OnStaged) = (IsIndependent, OnStaged);
            await _own.CompleteAsync();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            var result = Run.Log.WithoutSecrets(
                InvocationOutcome.OfException(
                    context.Resources.Environment,
                    context,
                    e,
                    context.Resources.CallerToken,
                    isHandled: context.Call.Function.IsWorkflow
                )
            );
            _failure = (database.Transaction!.Failure ?? new(result.Status, result.Error!)) with
            {
                Thrown = (e, result),
            };
        }

        return Failure is null;
    }
}
