using System.Text.RegularExpressions;
using Npgsql;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>
/// Handles connections whose prepared statements the server has dropped, for example after
/// <c>DEALLOCATE ALL</c>. Npgsql would keep using these statements.
/// </summary>
internal static partial class PreparedStatements
{
    /// <summary>Returns whether an error is about a missing statement that Npgsql has prepared.</summary>
    public static bool AreLost(PostgresException error) =>
        error.SqlState == PostgresErrorCodes.InvalidSqlStatementName
        && GeneratedName().IsMatch(error.MessageText);

    /// <summary>
    /// Replaces the connections of a pool if lost statements have caused an exception. A connection that
    /// is in use is closed when it returns to the pool.
    /// </summary>
    public static void ClearPoolIfLost(NpgsqlDataSource source, Exception exception)
    {
        if (exception.GetBaseException() is PostgresException error && AreLost(error))
        {
            source.Clear();
        }
    }

    [GeneratedRegex(@"\b_(p|auto)[0-9]+\b")]
    private static partial Regex GeneratedName();
}
