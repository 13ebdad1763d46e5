using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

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

    [FullRunFact]
    public async Task A_trial_saves_no_entity_and_a_waiting_tenant_leaves_connections_to_others()
    {
        JavaScriptEngine.Require();
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        var ct = TestContext.Current.CancellationToken;
        using var server = PostgresServer.Start("fsync=off");
        await using var books = new Books(
            new DbContextOptionsBuilder<Books>().UseNpgsql(server.ConnectionString).Options
        );
        await books.Database.EnsureCreatedAsync(ct);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (started, holding) = (0, 0);
        await using var host = await ScriptTestHost.StartAsync(
            scripts =>
                scripts
                    .AddJavaScript()
                    .Grant("start", () => Interlocked.Increment(ref started))
                    .Grant(
                        "hold",
                        () =>
                        {
                            Interlocked.Increment(ref holding);
                            return released.Task;
                        }
                    )
                    .Grant(
                        "save",
                        async (int id, Books db, FunctionContext context) =>
                        {
                            db.Add(new Booking(id));
                            await db.SaveChangesAsync(ct);
                            await context.SetJsonAsync($"{id}", id);
                        }
                    )
                    .Services.AddWaverlessDbContext<Books>(options =>
                        options.UseNpgsql(server.ConnectionString)
                    ),
            waverless => waverless.UsePostgres($"{server.ConnectionString};Maximum Pool Size=10")
        );
        var script = Script.JavaScript(
            """
            export async function run(id, { start, save, hold, call }) {
              await start();
              await Promise.all([save(id), save(-id)]);
              if (id < 10) await hold().then(() => call("run", id + 100));
            }
            """
        );
        await host.DeployAsync("slow", script);
        await host.DeployAsync("quick", script);

        var slow = Task.WhenAll(
            Enumerable.Range(1, 9).Select(id => host.CallAsync("slow/run", $"{id}"))
        );
        await Eventually.HoldsAsync(() =>
            Volatile.Read(ref started) == 9 && Volatile.Read(ref holding) >= 2
        );
        await host.CallAsync("quick/run", "20");
        var trial = await host
            .Services.GetRequiredService<IScripts>()
            .TryAsync("quick", script, "run", "30", ct: ct);
        var held = Volatile.Read(ref holding);
        released.SetResult();
        await slow;

        Assert.Equal((2, null, 2), (held, trial.Error, trial.Writes.Count));
        Assert.Equal((9 + 9 + 1) * 2, await books.Bookings.CountAsync(ct));
        Assert.Equal("20", await host.Store("quick").GetTextAsync("20", ct));
        Assert.Null(await host.Store("quick").GetTextAsync("30", ct));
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

    internal sealed record Booking(int Id);

    internal sealed class Books(DbContextOptions<Books> options) : DbContext(options)
    {
        public DbSet<Booking> Bookings => Set<Booking>();
    }
}
