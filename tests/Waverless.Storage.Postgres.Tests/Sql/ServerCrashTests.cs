using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>Stops the database while functions commit their rows.</summary>
public sealed class ServerCrashTests
{
    private const int Clients = 8;
    private const int OrdersPerClient = 60;

    [DeepRunFact]
    [Alone]
    [ExpectsLog(Faults.Database | Faults.Store)]
    [ExpectsLog(LogId.FunctionThrew, LogId.CatalogUnreachable)]
    public async Task Rows_and_keys_stay_consistent_when_the_database_crashes()
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        using var server = PostgresServer.Start();
        var database = server.ConnectionString;
        await SqlDatabase.RunAsync(database, SqlDatabase.Tables);
        await using var host = await PostgresHost.StartAsync(
            database,
            waverless =>
                waverless.AddFunction(
                    "shop/order",
                    async (int id, FunctionContext context, NpgsqlTransaction sql) =>
                    {
                        await using var insert = new NpgsqlCommand(
                            $"INSERT INTO orders VALUES ({id}, 'tea')",
                            sql.Connection,
                            sql
                        );
                        await insert.ExecuteNonQueryAsync();
                        await context.SetTextAsync($"order_{id}", "tea");
                    },
                    f => f.Post().Writes("order_{}")
                )
        );
        var placed = 0;
        var clients = Task.WhenAll(Enumerable.Range(0, Clients).Select(PlaceAsync));
        for (var crash = 1; crash <= FullRun.Choose(1, 2); crash++)
        {
            await Eventually.HoldsAsync(() =>
                placed >= crash * Clients * OrdersPerClient / 3 || clients.IsFaulted
            );

            server.Stop();
            server.StartAgain();
        }

        await clients;
        Assert.Equal(Clients * OrdersPerClient, await SqlDatabase.CountAsync(database, "orders"));
        for (var id = 0; id < Clients * OrdersPerClient; id++)
        {
            Assert.Equal("tea", await host.Store("shop").GetTextAsync($"order_{id}"));
        }

        async Task PlaceAsync(int client)
        {
            for (var i = 0; i < OrdersPerClient; i++)
            {
                var id = (client * OrdersPerClient) + i;
                await Eventually.HoldsAsync(async () => await IsPlacedAsync(id));

                Interlocked.Increment(ref placed);
            }
        }

        async Task<bool> IsPlacedAsync(int id)
        {
            // Without the key, an order whose commit was not confirmed could be placed twice.
            var request = new InvocationRequest("shop/order", SqlDatabase.Json(id))
            {
                IdempotencyKey = $"{id}",
            };
            var functions = host.Services.GetRequiredService<IFunctionInvoker>();
            var result = await functions.InvokeAsync(request);
            Assert.False(result.Status == InvocationStatus.Failed, result.Error);
            return result.IsCompleted;
        }
    }
}
