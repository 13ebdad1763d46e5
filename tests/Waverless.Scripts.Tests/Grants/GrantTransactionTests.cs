using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Scripts.Grants;

public sealed class GrantTransactionTests
{
    [FullRunFact]
    [ExpectsLog(LogId.FunctionThrew, LogId.GrantFailed)]
    public async Task The_rows_of_a_grant_commit_together_with_the_keys_of_its_script()
    {
        JavaScriptEngine.Require();
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        var ct = TestContext.Current.CancellationToken;
        using var server = PostgresServer.Start("fsync=off");
        await using var database = NpgsqlDataSource.Create(server.ConnectionString);
        await using var create = database.CreateCommand(
            "CREATE TABLE bookings (id int PRIMARY KEY)"
        );
        await create.ExecuteNonQueryAsync(ct);
        await using var host = await ScriptTestHost.StartAsync(
            scripts => scripts.AddJavaScript().Grant("book", BookAsync),
            waverless => waverless.UsePostgres(server.ConnectionString)
        );
        await host.DeployAsync(
            "app",
            "fns: {run: {rpc: , commit: atomic, kvs: {count: [get, set]}}}",
            (
                "app.js",
                """
                export async function run(id, { store, book }) {
                  await store.set("count", (await store.get("count") ?? 0) + 1);
                  await Promise.allSettled([book(id), book(id + 100)]);
                  if (id < 0) throw new Error("Rolled back");
                }
                """
            )
        );

        await Task.WhenAll(Enumerable.Range(1, 8).Select(id => host.CallAsync("app/run", $"{id}")));
        Assert.Equal(InvocationStatus.Failed, (await host.InvokeAsync("app/run", "-1")).Status);
        Assert.Equal(InvocationStatus.Failed, (await host.InvokeAsync("app/run", "1")).Status);

        await using var count = database.CreateCommand("SELECT count(*) FROM bookings");
        Assert.Equal(16L, await count.ExecuteScalarAsync(ct));
        Assert.Equal(8, await host.Store("app").GetJsonAsync<int>("count", ct));
    }

    private static async Task BookAsync(int id, NpgsqlTransaction transaction, CancellationToken ct)
    {
        await using var insert = new NpgsqlCommand(
            "INSERT INTO bookings VALUES ($1)",
            transaction.Connection
        );
        insert.Parameters.AddWithValue(id);
        await insert.ExecuteNonQueryAsync(ct);
    }
}
