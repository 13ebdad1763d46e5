using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Reads and signals the server's processes. A role needs no right to do so for its own.</summary>
internal sealed class ServerProcesses(PostgresConnections connections, TransactionMarks marks)
{
    // The server hides the state of other roles' processes, which can be links in a chain of waits.
    private const string Read = """
        SELECT pid, coalesce(application_name, ''), coalesce(state, 'of another role'),
            coalesce(xact_start::text, backend_xid::text, ''),
            CASE WHEN wait_event_type = 'Lock' OR state IS NULL THEN pg_blocking_pids(pid) ELSE '{}' END
        FROM pg_stat_activity WHERE datname = current_database()
        """;

    private const string Cancel = """
        SELECT pg_cancel_backend(pid) FROM pg_stat_activity
        WHERE pid = $1 AND xact_start::text = $2 AND wait_event_type = 'Lock'
        """;

    private const string End = """
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid = $1 AND xact_start::text = $2
        """;

    // Only the removal by another node increments the life. A node that has left ends its own transactions.
    private const string EndLost = """
        SELECT pg_terminate_backend(a.pid) FROM wv_node n, pg_stat_activity a
        WHERE NOT n.present AND n.life > 1 AND n.seen < now() - interval '5 s'
            AND a.datname = current_database() AND strpos(a.application_name, $1 || n.node || '.') > 0
        """;

    public async Task<Dictionary<int, ServerProcess>> ReadAsync(CancellationToken ct) =>
        (
            await connections.QueryAsync(
                static row => new ServerProcess(
                    row.GetInt32(0),
                    row.GetString(1),
                    row.GetString(2),
                    row.GetString(3),
                    row.GetFieldValue<int[]>(4)
                ),
                ct,
                Statement.Of(Read)
            )
        ).ToDictionary(process => process.Id);

    /// <summary>Cancels the statement of a process, if its transaction still waits for a lock.</summary>
    public Task CancelAsync(ServerProcess process, CancellationToken ct) =>
        connections.ExecuteAsync(
            ct,
            Statement.Of(Cancel).With(process.Id).With(process.Transaction)
        );

    /// <summary>Closes the connection of a process, if it still has the same transaction.</summary>
    public Task EndAsync(ServerProcess process, CancellationToken ct) =>
        connections.ExecuteAsync(ct, Statement.Of(End).With(process.Id).With(process.Transaction));

    /// <summary>Ends the transactions of functions on nodes that the cluster has removed.</summary>
    public Task EndLostAsync(CancellationToken ct) =>
        connections.ExecuteAsync(ct, Statement.Of(EndLost).With(marks.Prefix));
}

/// <summary>A row of <c>pg_stat_activity</c>.</summary>
/// <param name="Id">Id of the process.</param>
/// <param name="Name">Its application name.</param>
/// <param name="State">Its state, such as <c>idle in transaction</c>.</param>
/// <param name="Transaction">Distinguishes the transactions of the process.</param>
/// <param name="BlockedBy">The processes for which it waits.</param>
internal sealed record ServerProcess(
    int Id,
    string Name,
    string State,
    string Transaction,
    int[] BlockedBy
)
{
    /// <summary>
    /// Returns the processes at the ends of this one's chains of waits. A cycle has none, and the server
    /// resolves it.
    /// </summary>
    public IEnumerable<ServerProcess> FindRoots(Dictionary<int, ServerProcess> all)
    {
        HashSet<int> seen = [Id];
        var open = new Queue<int>(BlockedBy.Where(seen.Add));
        while (open.TryDequeue(out var id))
        {
            var next =
                all.GetValueOrDefault(id)
                ?? new(id, "", id == 0 ? "prepared transaction" : "unknown", "", []);
            if (next.BlockedBy.Length == 0)
            {
                yield return next;
            }

            Array.ForEach(Array.FindAll(next.BlockedBy, seen.Add), open.Enqueue);
        }
    }
}
