using System.Runtime.CompilerServices;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Database;

/// <summary>Deletes rows by a condition on their values that SQL cannot check.</summary>
internal static class RowDeletion
{
    private const int PageRows = 64;

    /// <param name="connections">The node's connections.</param>
    /// <param name="rows">A table with the columns key and value, and a WHERE clause.</param>
    /// <param name="isSelected">Receives each value.</param>
    /// <param name="ct">Cancels the operation.</param>
    public static async Task RunAsync(
        PostgresConnections connections,
        string rows,
        Predicate<byte[]> isSelected,
        CancellationToken ct
    )
    {
        await foreach (var keys in FindAsync(connections, rows, isSelected, ct))
        {
            await connections.ExecuteAsync(
                ct,
                Statement.Of($"DELETE FROM {rows} AND key = ANY ($1)").With(keys)
            );
        }
    }

    /// <summary>Returns the keys of the selected rows in pages.</summary>
    public static async IAsyncEnumerable<byte[][]> FindAsync(
        PostgresConnections connections,
        string rows,
        Predicate<byte[]> isSelected,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var read = $"SELECT key, value FROM {rows} AND key > $1 ORDER BY key LIMIT {PageRows}";
        byte[] after = [];
        while (
            await connections.QueryAsync(
                row => (Key: (byte[])row[0], IsSelected: isSelected((byte[])row[1])),
                ct,
                Statement.Of(read).With(after)
            )
                is [.., var last] page
        )
        {
            if (page.Where(row => row.IsSelected).Select(row => row.Key).ToArray() is [_, ..] keys)
            {
                yield return keys;
            }

            after = last.Key;
        }
    }
}
