// A job's row and the next job commit together. The completion of a job is a commit of its own, so
// a job can run twice, and the row "sql" does not apply. Batches (fan-out) are a paid feature.
using System.Collections.Concurrent;
using System.Transactions;
using Hangfire;
using Hangfire.PostgreSql;
using Npgsql;

ThreadPool.SetMinThreads(100, 100); // Hangfire's client blocks its thread.
var builder = WebApplication.CreateBuilder(args);
builder.Services.AddHangfire(hangfire =>
    hangfire
        .SetDataCompatibilityLevel(CompatibilityLevel.Version_180)
        .UseSimpleAssemblyNameTypeSerializer()
        .UseRecommendedSerializerSettings()
        .UsePostgreSqlStorage(
            storage => storage.UseNpgsqlConnection(Bench.Database),
            new PostgreSqlStorageOptions
            {
                EnableTransactionScopeEnlistment = true,
                // Not EnableLongPolling: with it, runs stalled. The default interval is 15 s.
                QueuePollInterval = TimeSpan.FromMilliseconds(50),
            }
        )
);
builder.Services.AddHangfireServer();
var app = builder.Build();
Jobs.Client = app.Services.GetRequiredService<IBackgroundJobClient>();
app.MapPost("/accounts/{id:int}", Jobs.Deposit);
app.MapBench(() => new HangfireProduct());
app.Run();

public static class Jobs
{
    public static readonly ConcurrentDictionary<Guid, TaskCompletionSource<int>> Waiting = new();
    public static IBackgroundJobClient Client = null!;

    public static void Hop(int run, int n)
    {
        if (n == Bench.Hops)
        {
            Bench.Handled(run);
            return;
        }

        using var scope = Begin();
        Execute("insert into own_rows values ($1, $2) on conflict do nothing", run, n);
        Client.Enqueue(() => Hop(run, n + 1));
        scope.Complete();
    }

    public static void Put(int run, int n)
    {
        Execute("insert into own_rows values ($1, $2) on conflict do nothing", run, n);
        Bench.Handled(run);
    }

    public static void Step(Guid id, int sum, int steps)
    {
        if (sum + 1 < steps)
            Client.Enqueue(() => Step(id, sum + 1, steps));
        else if (Waiting.TryRemove(id, out var ended))
            ended.TrySetResult(sum + 1);
    }

    public static void Notify(int id) => Bench.Notified();

    public static string Deposit(int id, Deposit deposit)
    {
        using var scope = Begin();
        var balance =
            (long)Execute("select balance from accounts where id = $1 for update", id)!
            + deposit.Amount;
        Execute("update accounts set balance = $2 where id = $1", id, balance);
        Client.Enqueue(() => Notify(id));
        scope.Complete();
        return $"{balance}";
    }

    private static TransactionScope Begin() =>
        new(
            TransactionScopeOption.Required,
            new TransactionOptions { IsolationLevel = IsolationLevel.ReadCommitted }
        );

    private static object? Execute(string sql, params object[] values)
    {
        // The same string as Hangfire's, so that both use one connection in a transaction.
        using var connection = new NpgsqlConnection(Bench.Database);
        connection.Open();
        using var command = SqlProduct.Command(connection, sql, values);
        return command.ExecuteScalar();
    }
}

internal sealed class HangfireProduct : SqlProduct
{
    public override Task StartChainAsync(int run) =>
        Task.FromResult(Jobs.Client.Enqueue(() => Jobs.Hop(run, 0)));

    public override Task SendAsync(int run, int n) =>
        Task.FromResult(Jobs.Client.Enqueue(() => Jobs.Put(run, n)));

    public override Task<int> StepsAsync(int steps)
    {
        var id = Guid.NewGuid();
        var ended = Jobs.Waiting[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Jobs.Client.Enqueue(() => Jobs.Step(id, 0, steps));
        return ended.Task;
    }
}
