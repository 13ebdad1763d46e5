using Npgsql;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>Creates SQL statements with positional parameters.</summary>
internal static class Statement
{
    public static NpgsqlBatchCommand Of(string sql) => new(sql);

    /// <summary>Adds the next parameter. An array is one parameter.</summary>
    public static NpgsqlBatchCommand With<T>(this NpgsqlBatchCommand statement, T value)
    {
        statement.Parameters.Add(new NpgsqlParameter<T> { TypedValue = value });
        return statement;
    }

    /// <summary>Returns a name as a quoted SQL identifier.</summary>
    public static string Quote(string name) =>
        $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
