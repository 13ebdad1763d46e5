using System.Data.Common;

namespace Waverless.Sql;

/// <summary>The transaction of <c>InTransaction</c>.</summary>
internal sealed class NamedTransaction(DbTransaction transaction) : IHostTransaction
{
    private readonly DbConnection? _connection = transaction.Connection;

    public object? Identity
    {
        get
        {
            try
            {
                // If the server has ended a SqlTransaction, its other getters make Rollback throw.
                if (_connection is null || transaction.Connection != _connection)
                {
                    return null;
                }

                // Npgsql's getters throw after the end, and it then reuses the object for other callers.
                _ = transaction.IsolationLevel;
                return transaction;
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
            : outbox.AddAsync(new(_connection!, transaction), entries, ct);

    public async Task<List<OutboxEntry>> ReadAsync(IWorkOutbox outbox, string subject) =>
        Identity is null ? [] : await outbox.ReadAsync(new(_connection!, transaction), subject);
}
