using System.Data.Common;
using System.Diagnostics;
using Npgsql;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Sql;

namespace Waverless.Storage.Postgres.Sending;

/// <summary>The outbox in the database of <c>UsePostgres</c>. Thread-safe.</summary>
internal sealed class PostgresOutbox(
    OutboxTable table,
    PostgresSends sends,
    DesignTime? designTime = null
) : IWorkOutbox
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    public bool HasSends => sends.HasSends;

    public long LastLoneSend { get; set; }

    public bool IsSending(string subject) => sends.IsSending(subject);

    public IHostTransaction Join(DbTransaction transaction) =>
        transaction is NpgsqlTransaction
            ? new NamedTransaction(transaction)
            : throw new ArgumentException(
                $"The transaction is a {transaction.GetType().Name}; expected an NpgsqlTransaction.",
                nameof(transaction)
            );

    public async Task AddAsync(
        HostConnection connection,
        IReadOnlyList<OutboxEntry> entries,
        CancellationToken ct
    )
    {
        if (designTime is not null)
        {
            return;
        }

        sends.Watch(
            await RunExclusiveAsync(connection, own => table.AddAsync(own, entries, ct)),
            entries
                .SelectMany(one => new[] { one.Message.Job?.Key, OutboxEntry.OrderOf(one.Message) })
                .OfType<string>()
        );
    }

    public Task<List<OutboxEntry>> ReadAsync(HostConnection connection, string subject) =>
        IsSending(subject)
            ? RunExclusiveAsync(connection, own => table.ReadOwnAsync(own, subject))
            : Task.FromResult<List<OutboxEntry>>([]);

    public Task FlushAsync(bool retries, CancellationToken ct) =>
        sends.Relay.FlushAsync(retries, ct);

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
        var commits = sends.Node.Commits;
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

    private static Task<T> RunExclusiveAsync<T>(
        HostConnection on,
        Func<NpgsqlConnection, Task<T>> use
    ) =>
        on.UseAsync(() =>
            use(on.Connection as NpgsqlConnection ?? throw OutboxTable.OtherDatabase(null))
        );
}
