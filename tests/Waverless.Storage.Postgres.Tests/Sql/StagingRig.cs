using System.Buffers;
using System.Data;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Cluster.Placement;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Sql;
using Waverless.Storage.Postgres.Log;
using Waverless.Testing.Contracts.Storage;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>An engine on PostgreSQL whose transactions stop before and after their commit.</summary>
internal sealed class StagingRig : ISharedLog, IStagingLog, IAsyncDisposable
{
    public static readonly PartitionId P = new("shop", 0);

    private readonly List<MemoryStorageEngine> _engines = [];
    private readonly List<HeldTransaction> _transactions = [];
    private FunctionConnections _connections = null!;
    private PostgresLog _log = null!;

    public PostgresPlace Place { get; } = new();

    public MemoryStorageEngine Engine => _engines[^1];

    public StagingDefect Defect { get; set; }

    /// <summary>If set, replaces the appends of ordinary commits.</summary>
    public Task<LogOutcome>? AppendOutcome { get; set; }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static async Task<StagingRig> StartAsync()
    {
        var rig = new StagingRig();
        rig._log = await rig.Place.OpenLogAsync();
        rig._connections = new(rig.Place.Connections, default, new(), NullLogger.Instance);
        await SqlDatabase.RunAsync(rig.Place.Database, SqlDatabase.Tables);
        await rig.TakeOverAsync();
        await rig.CommitAsync(static c => c.Put("first"u8, "1"u8));
        return rig;
    }

    /// <summary>Loads the partition into a new engine. The previous engine keeps running.</summary>
    public async Task TakeOverAsync(ICommitListener? listener = null)
    {
        _engines.Add(new MemoryStorageEngine(new StorageLimits { PendingCommitsMax = 32 }));
        ((ILoggedEngine)Engine).UseLog(new LogSource { Log = this, CheckpointEntries = 5 });
        await Engine.OpenAsync(listener ?? new RecordingListener(), TimeProvider.System, Ct);
        foreach (var head in await FindAsync([PartitionOwners.ShardOf(P)], Ct))
        {
            await ((ILoggedEngine)Engine).LoadAsync(head, Ct);
        }
    }

    public Task<CommitResult> CommitAsync(Action<Commit> build, IExternalTransaction? within = null)
    {
        var commit = new Commit { Transaction = within };
        build(commit);
        return Engine.CommitAsync(P, commit, Ct).AsTask();
    }

    /// <summary>Inserts an order, and submits a commit in the same transaction.</summary>
    public async Task<HeldTransaction> BeginAsync(
        Action<Commit> build,
        string isolation = "READ COMMITTED"
    )
    {
        var slot = new ConnectionSlot(new("shop", "order"))
        {
            Isolation = IsolationLevel.ReadCommitted,
        };
        await _connections.OpenAsync(
            slot,
            _connections.Node.Sources.Functions.CreateConnection(),
            Ct
        );
        var sql = _connections.Marks.Begin(slot, IsolationLevel.ReadCommitted);
        var held = new HeldTransaction(new(slot, sql, _connections, new("shop", "order"), P));
        _transactions.Add(held);
        await SqlDatabase.RunAsync(sql, $"SET TRANSACTION ISOLATION LEVEL {isolation}");
        await SqlDatabase.RunAsync(
            sql,
            $"INSERT INTO orders VALUES ({_transactions.Count}, 'tea')"
        );
        await held.CompleteAsync();
        held.Result = RunAsync();
        return held;

        async Task<CommitResult> RunAsync()
        {
            var result = await CommitAsync(build, held);
            await held.WhenIdle.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await _connections.CloseAsync(slot);
            return result;
        }
    }

    public async Task<string?> GetAsync(string key)
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await Engine.GetAsync(P, key, default, into, Ct);
        return read.Found ? Encoding.UTF8.GetString(into.WrittenSpan) : null;
    }

    public Task<long> CountAsync(string rows) => SqlDatabase.CountAsync(Place.Database, rows);

    public async ValueTask<LogOutcome> StageAsync(
        LogHead head,
        StagedCommit commit,
        IExternalTransaction within
    )
    {
        var held = (HeldTransaction)within;
        held.Reserved.SetResult((head, commit.Ticket));
        await held.MaySend.Task;
        if (Defect == StagingDefect.NoEpochCheck)
        {
            head = await OpenAsync(P, default, Ct);
        }

        var outcome = await _log.StageAsync(head, commit, held.Inner);
        if (Defect == StagingDefect.RollbackIgnored)
        {
            outcome = LogOutcome.Written;
        }

        held.Sent.SetResult();
        await held.MayReply.Task;
        return outcome;
    }

    public ValueTask<LogOutcome> AppendStagedAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        long[] tickets
    ) =>
        Defect == StagingDefect.StagedRowsKept
            ? _log.AppendAsync(head, before, revision, records, null)
            : _log.AppendStagedAsync(head, before, revision, records, tickets);

    public ValueTask<LogOutcome> AppendAsync(
        LogHead head,
        ulong before,
        ulong revision,
        ReadOnlyMemory<byte> records,
        IExternalTransaction? within
    ) =>
        AppendOutcome is { } outcome
            ? new(outcome)
            : _log.AppendAsync(head, before, revision, records, (within as HeldTransaction)?.Inner);

    public Task<IReadOnlyList<LogHead>> FindAsync(
        IReadOnlyCollection<int> shards,
        CancellationToken ct
    ) => _log.FindAsync(shards, ct);

    public Task<LogHead> OpenAsync(PartitionId partition, LogStart first, CancellationToken ct) =>
        _log.OpenAsync(partition, first, ct);

    public async Task<LogHead> ReadAsync(LogHead head, ILogReader reader, CancellationToken ct)
    {
        head = await _log.ReadAsync(head, reader, ct);
        return Defect switch
        {
            StagingDefect.StagedRowsIgnored => head with { Staged = [] },
            StagingDefect.WrongOrder => head with
            {
                Staged =
                [
                    .. head.Staged.Zip(
                        Enumerable.Reverse(head.Staged),
                        (own, other) => other with { Ticket = own.Ticket }
                    ),
                ],
            },
            _ => head,
        };
    }

    public Task<ulong?> ReadOldestAsync(LogHead head, LogPortion portion, ILogReader reader) =>
        _log.ReadOldestAsync(head, portion, reader);

    public Task<bool> CheckpointAsync(
        LogHead head,
        ulong revision,
        IEnumerable<MovedRecord> changes
    ) => _log.CheckpointAsync(head, revision, changes);

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_transactions.Select(held => held.FinishAsync()));
        foreach (var engine in _engines)
        {
            await engine.DisposeAsync();
        }

        _connections.Dispose();
        await Place.DisposeAsync();
    }
}

/// <summary>A transaction that is staged even in an idle partition, step by step.</summary>
internal sealed class HeldTransaction(FunctionTransaction inner) : ISharedTransaction
{
    private const TaskCreationOptions Later = TaskCreationOptions.RunContinuationsAsynchronously;

    public FunctionTransaction Inner => inner;

    public TaskCompletionSource<(LogHead Head, long Ticket)> Reserved { get; } = new(Later);

    public TaskCompletionSource MaySend { get; } = new(Later);

    public TaskCompletionSource Sent { get; } = new(Later);

    public TaskCompletionSource MayReply { get; } = new(Later);

    public Task<CommitResult> Result { get; set; } = null!;

    public TransactionFailure? Failure => inner.Failure;

    public Task WhenIdle => inner.WhenIdle;

    public bool IsChecked => false;

    public bool IsIndependent { get; set; }

    public Action? OnStaged { get; set; }

    public ValueTask<bool> CompleteAsync(bool mayDefer = false) => inner.CompleteAsync(mayDefer);

    public ValueTask CommitAsync() => inner.CommitAsync();

    /// <summary>Commits in the database, and keeps the response from the engine.</summary>
    public Task SendAsync()
    {
        MaySend.TrySetResult();
        return Sent.Task;
    }

    public Task<CommitResult> FinishAsync()
    {
        MaySend.TrySetResult();
        MayReply.TrySetResult();
        return Result;
    }
}
