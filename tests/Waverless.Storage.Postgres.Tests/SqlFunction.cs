using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Hosting;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres;

/// <summary>
/// The function <c>shop/sql</c>, which runs any SQL and stores the SQL in the key <c>last</c>.
/// </summary>
internal static class SqlFunction
{
    public static IWaverlessBuilder AddSqlFunction(this IWaverlessBuilder waverless) =>
        waverless.AddFunction(
            "shop/sql",
            async (Input input, NpgsqlTransaction sql, FunctionContext context) =>
            {
                await context.SetTextAsync("last", input.Sql);
                return await SqlDatabase.RunAsync(sql, input.Sql);
            },
            f => f.Post().Writes("last")
        );

    public static Task<string> SqlAsync(this PostgresHost host, string sql) =>
        host.TextOfAsync("shop/sql", new Input(sql));

    public sealed record Input(string Sql);
}
