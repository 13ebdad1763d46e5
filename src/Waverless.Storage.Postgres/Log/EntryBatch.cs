using Npgsql;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Log;

/// <summary>Appends log entries in one transaction, with as few statements as possible.</summary>
internal static class EntryBatch
{
    /// <summary>Larger entries get their own statement, because arrays are copied several times.</summary>
    private const int ElementBytesMax = 16 * 1024;

    /// <summary>Returns which entries are stored. The entries must be sorted by partition.</summary>
    public static async Task<bool[]> WriteAsync(
        Session session,
        List<LogEntry> entries,
        CancellationToken ct
    )
    {
        if (entries is [var only])
        {
            return [await session.ExecuteAsync(ct, only.ToStatement()).ConfigureAwait(false) > 0];
        }

        var own = new NpgsqlBatchCommand?[entries.Count];
        var shared = new List<LogEntry>(entries.Count);
        for (var i = 0; i < entries.Count; i++)
        {
            // An entry of an earlier epoch can still be waiting, and the result names only partitions.
            if (
                entries[i] is { Tickets: null, Bytes: <= ElementBytesMax }
                && (i == 0 || entries[i - 1].Head.Id != entries[i].Head.Id)
            )
            {
                shared.Add(entries[i]);
            }
            else
            {
                own[i] = entries[i].ToStatement();
            }
        }

        var statements = own.OfType<NpgsqlBatchCommand>();
        var partitions = await session
            .ReadAsync(
                rows => Session.RowsAsync(rows, static row => row.GetInt64(0), ct),
                ct,
                [.. shared.Count == 0 ? statements : statements.Append(ToStatement(shared))]
            )
            .ConfigureAwait(false);
        var stored = new bool[entries.Count];
        for (var i = 0; i < stored.Length; i++)
        {
            stored[i] = own[i] is { } append
                ? append.RecordsAffected > 0
                : partitions.Contains(entries[i].Head.Id);
        }

        return stored;
    }

    private static NpgsqlBatchCommand ToStatement(List<LogEntry> entries) =>
        Statement
            .Of(LogStatements.AppendMany)
            .With(entries.Select(static entry => entry.Head.Id).ToArray())
            .With(entries.Select(static entry => entry.Head.Epoch).ToArray())
            .With(entries.Select(static entry => entry.Before).ToArray())
            .With(entries.Select(static entry => entry.Revision).ToArray())
            .With(entries.Select(static entry => entry.Records.ToArray()).ToArray());
}
