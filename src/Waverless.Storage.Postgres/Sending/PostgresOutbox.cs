using System.Data.Common;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Npgsql;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Sql;

namespace Waverless.Storage.Postgres.Sending;

/// <summary>The outbox in the database of <c>UsePostgres</c>. Thread-safe.</summary>
internal sealed class PostgresOutbox(
    OutboxTable table,
    OutboxRelay relay,
    DesignTime? designTime = null
) : IWorkOutbox
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    // The services allow concurrent calls, but a connection runs one command at a time.
    private static readonly ConditionalWeakTable<DbConnection, SemaphoreSlim> Mutexes = [];

    public bool HasSends => relay.HasSends;

    public long LastLoneSend { get; set; }

    public bool IsSending(string subject) => relay.IsSending(subject);

    public IHostTransaction Join(DbTransaction transaction) =>
        transaction is NpgsqlTransaction own
            ? new Chosen(own, own.Connection)
            : throw new ArgumentException(
                $"The transaction is a {transaction.GetType().Name}; expected an NpgsqlTransaction.",
                nameof(transaction)
            );

    public void RefuseAmbient()
    {
        if (System.Transactions.Transaction.Current is not null)
        {
            throw new InvalidOperationException(
                "A service can join a TransactionScope only through a context of AddWaverlessDbContext "
                    + "or of its factory. Begin an Npgsql transaction and call InTransaction(), or "
                    + "call OutsideTransaction() on the service."
            );
        }
    }

    public async Task AddAsync(
        DbConnection connection,
        IReadOnlyList<OutboxEntry> entries,
        CancellationToken ct
    )
    {
        if (designTime is not null)
        {
            return;
        }

        relay.Watch(
            await RunExclusiveAsync(connection, own => table.AddAsync(own, entries, ct)),
            entries
                .SelectMany(one => new[] { one.Message.Job?.Key, OutboxEntry.OrderOf(one.Message) })
                .OfType<string>()
        );
    }

    public Task<List<OutboxEntry>> ReadAsync(DbConnection connection, string subject) =>
        IsSending(subject)
            ? RunExclusiveAsync(connection, own => table.ReadOwnAsync(own, subject))
            : Task.FromResult<List<OutboxEntry>>([]);

    public Task FlushAsync(bool retries, CancellationToken ct) => relay.FlushAsync(retries, ct);

    public async Task<bool> TryDeliverAsync(Predicate<OutboxEntry> isSelected, CancellationToken ct)
    {
        var before = table.Exists
            ? await table.ListAsync(isSelected, ct).ToHashSetAsync(null, ct)
            : [];
        await FlushAsync(retries: true, ct);
        return before.Count == 0
            || !await table.ListAsync(isSelected, ct).AnyAsync(before.Contains, ct);
    }

    public Task DeleteAsync(Predicate<OutboxEntry> isSelected, CancellationToken ct) =>
        table.Exists ? table.DeleteAsync(isSelected, ct) : Task.CompletedTask;

    public async Task<OutboxEntry?> DeliverAsync(
        string subject,
        PartitionId home,
        Commit conditions,
        CancellationToken ct
    )
    {
        if (!table.Exists)
        {
            return null;
        }

        var began = Stopwatch.GetTimestamp();
        for (var tries = 0; await table.FindAsync(subject, ct) is { } waiting; tries++)
        {
            // A job has a state for the wait, but a workflow has none.
            if (
                tries > 0
                && (
                    waiting.Message.Job is not null
                    || Stopwatch.GetElapsedTime(began) > table.Node.Deadlines.TakeoverTimeout
                )
            )
            {
                return waiting;
            }

            await (tries == 0 ? FlushAsync(retries: false, ct) : Task.Delay(RetryDelay, ct));
        }

        // A row disappears a moment before reads see its commit. A commit with conditions on the same keys
        // waits for that moment, and writes nothing if its conditions contradict each other.
        var commits = relay.Node.Commits;
        if (
            commits.Catalog.Apps.GetValueOrDefault(home.App)?.Partitions is { } layout
            && home.Number < layout.Count
        )
        {
            conditions.RequireAbsent("outbox"u8, KeyArea.System);
            conditions.RequirePresent("outbox"u8, KeyArea.System);
            await commits.CommitQuietlyAsync(layout.IdOf(home.Number), conditions, ct);
        }

        return null;
    }

    private static async Task<T> RunExclusiveAsync<T>(
        DbConnection connection,
        Func<NpgsqlConnection, Task<T>> use
    )
    {
        var mutex = Mutexes.GetValue(connection, static _ => new(1));
        await mutex.WaitAsync();
        try
        {
            return await use(
                connection as NpgsqlConnection ?? throw OutboxTable.OtherDatabase(null)
            );
        }
        finally
        {
            mutex.Release();
        }
    }

    /// <summary>The transaction of <c>InTransaction</c>.</summary>
    private sealed class Chosen(NpgsqlTransaction transaction, NpgsqlConnection? connection)
        : IHostTransaction
    {
        public object? Identity
        {
            get
            {
                try
                {
                    // The getters throw after the end. Npgsql then reuses the object for other callers.
                    _ = transaction.IsolationLevel;
                    return transaction.Connection == connection ? transaction : null;
                }
                catch (InvalidOperationException)
                {
                    return null;
                }
            }
        }

        public Task AddAsync(
            IWorkOutbox outbox,
            IReadOnlyList<OutboxEntry> entries,
            CancellationToken ct
        ) =>
            Identity is null
                ? throw new InvalidOperationException(
                    "The transaction of InTransaction has ended. Enqueue the work before the commit."
                )
                : outbox.AddAsync(connection!, entries, ct);

        public async Task<List<OutboxEntry>> ReadAsync(IWorkOutbox outbox, string subject) =>
            Identity is null ? [] : await outbox.ReadAsync(connection!, subject);
    }
}
