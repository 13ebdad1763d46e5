using Npgsql;

/// <summary>Base of the products that keep their state in the tables of schema.sql.</summary>
public abstract class SqlProduct : Product
{
    public static readonly NpgsqlDataSource Db = NpgsqlDataSource.Create(Bench.Database);

    public static NpgsqlCommand Command(
        NpgsqlConnection connection,
        string sql,
        params object[] values
    )
    {
        var command = new NpgsqlCommand(sql, connection);
        foreach (var value in values)
            command.Parameters.Add(new() { Value = value });
        return command;
    }

    public static async Task<long> ScalarAsync(string sql, params object[] values)
    {
        await using var connection = await Db.OpenConnectionAsync();
        await using var command = Command(connection, sql, values);
        return await command.ExecuteScalarAsync() as long? ?? 0;
    }

    public override Task<long> CountRowsAsync(int run) =>
        ScalarAsync("select count(*) from own_rows where run = $1", run);

    public override Task SeedAsync(int count) =>
        ScalarAsync(
            "insert into accounts select g, 'account ' || g, 0 "
                + "from generate_series(0, $1 - 1) g on conflict do nothing",
            count
        );

    public override Task<long> SumAsync() =>
        ScalarAsync("select sum(balance)::bigint from accounts");
}
