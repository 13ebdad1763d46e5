using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;
#if POSTGRES
using Npgsql;
using Waverless.Sql;
#endif

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddWaverless(waverless =>
{
#if POSTGRES
    waverless.UsePostgres(Bench.Database);
#endif
#if BROKER
    waverless.AddRabbitMq(
        Broker.Address,
        rabbit =>
            rabbit.Consume(Broker.Input, "shop/accept").Publish("shop/accepted", "", Broker.Output)
    );
#endif
    waverless.AddWorkflow(
        "flows/steps",
        async (WorkflowContext flow, Size size) =>
        {
            var sum = 0;
            for (var i = 0; i < size.N; i++)
                sum = await flow.Step("add", () => Task.FromResult(sum + 1));
            return sum;
        }
    );
    waverless.AddWorkflow(
        "flows/fan",
        async (WorkflowContext flow, Size size) =>
        {
            var parts = Enumerable
                .Range(0, size.N)
                .Select(_ => flow.Step("one", () => Task.FromResult(1)));
            return (await Task.WhenAll(parts)).Sum();
        }
    );
    // The branches are functions: each is scheduled and committed on its own, like an activity.
    waverless.AddFunction("flows/one", (Size size) => size, f => f.OnMessage());
    waverless.AddWorkflow(
        "flows/calls",
        async (WorkflowContext flow, Size size) =>
        {
            var parts = Enumerable
                .Range(0, size.N)
                .Select(_ => flow.Call<Size>("flows/one", new Size(1)));
            return (await Task.WhenAll(parts)).Sum(part => part!.N);
        },
        f => f.Sends("flows/one")
    );
});
var app = builder.Build();
app.MapWaverless();
app.MapBench(() =>
    new WaverlessProduct(
        app.Services.GetRequiredKeyedService<IKvStore>("shop"),
        app.Services.GetRequiredService<IWorkflows>()
    )
);
#if BROKER
await Broker.Client.ConnectAsync();
#endif
app.Run();

public sealed record Item(int Run, int N);

public sealed record Size(int N);

[Entity("account_{Id}")]
public sealed partial record Account(int Id, string Name, [property: Index] long Balance);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(Item))]
[JsonSerializable(typeof(Deposit))]
internal sealed partial class ShopJson : JsonSerializerContext;

[Functions("shop", Json = typeof(ShopJson))]
public static class Shop
{
    [QueueTrigger, Writes("item_{}_{}"), Sends("hop")]
    public static async Task HopAsync(Item item, FunctionContext context)
    {
        if (item.N == Bench.Hops)
        {
            Bench.Handled(item.Run);
            return;
        }

        await context.SetJsonAsync($"item_{item.Run}_{item.N}", item, ShopJson.Default.Item);
        await context.EnqueueJsonAsync("hop", item with { N = item.N + 1 }, ShopJson.Default.Item);
    }

    [QueueTrigger, Writes("item_{}_{}")]
    public static async Task PutAsync(Item item, FunctionContext context)
    {
        await context.SetJsonAsync($"item_{item.Run}_{item.N}", item, ShopJson.Default.Item);
        Bench.Handled(item.Run);
    }

#if POSTGRES
    [QueueTrigger]
    public static async Task InsertAsync(Item item, NpgsqlTransaction sql)
    {
        await using var insert = new NpgsqlCommand(
            "insert into own_rows values ($1, $2)",
            sql.Connection,
            sql
        );
        insert.Parameters.Add(new() { Value = item.Run });
        insert.Parameters.Add(new() { Value = item.N });
        await insert.ExecuteNonQueryAsync();
        Bench.Handled(item.Run);
    }

    [QueueTrigger]
    public static void Queue(Item item, ISqlQueue sql)
    {
        sql.Add($"insert into own_rows values ({item.Run}, {item.N})");
        Bench.Handled(item.Run);
    }

    // Each message still has its own statement.
    [QueueTrigger, Batch(32, withinMs: 0)]
    public static async Task SharedAsync(
        IReadOnlyList<FunctionEvent> events,
        FunctionContext context,
        NpgsqlTransaction sql
    ) =>
        await context.ForEachAsync(async one =>
            await InsertAsync(
                JsonSerializer.Deserialize(one.Payload.Span, ShopJson.Default.Item)!,
                sql
            )
        );
#endif

#if BROKER
    [QueueTrigger, Writes("item_{}_{}"), Sends("accepted")]
    public static async Task AcceptAsync(Item item, FunctionContext context)
    {
        await context.SetJsonAsync($"item_{item.Run}_{item.N}", item, ShopJson.Default.Item);
        await context.EnqueueJsonAsync("accepted", item, ShopJson.Default.Item);
    }
#endif

    [HttpTrigger("/accounts/{id:int}", HttpVerb.Post), Writes<Account>, Sends("notify")]
    public static async Task<string> DepositAsync(int id, Deposit deposit, FunctionContext context)
    {
        var account = await context.GetAsync(Account.KeyOf(id)) ?? new Account(id, "new", 0);
        account = account with { Balance = account.Balance + deposit.Amount };
        await context.SaveAsync(account);
        await context.EnqueueJsonAsync("notify", new Item(0, id), ShopJson.Default.Item);
        return $"{account.Balance}";
    }

    // The manual recommends a lock for keys with many conflicts.
    [HttpTrigger("/locked/{id:int}", HttpVerb.Post), Writes<Account>, Sends("notify")]
    public static async Task<string> LockedAsync(int id, Deposit deposit, FunctionContext context)
    {
        await context.LockAsync($"account_{id}");
        return await DepositAsync(id, deposit, context);
    }

    [QueueTrigger]
    public static void Notify(Item item) => Bench.Notified();
}

internal sealed class WaverlessProduct(IKvStore store, IWorkflows workflows) : Product
{
    public override Task StartChainAsync(int run) => EnqueueAsync("shop/hop", run, 0);

    public override Task SendAsync(int run, int n) => EnqueueAsync("shop/put", run, n);

#if POSTGRES
    private readonly NpgsqlDataSource _db = NpgsqlDataSource.Create(Bench.Database);

    public override Task SendSqlAsync(int run, int n) => EnqueueAsync("shop/insert", run, n);

    public override Task SendQueuedAsync(int run, int n) => EnqueueAsync("shop/queue", run, n);

    public override Task SendSharedAsync(int run, int n) => EnqueueAsync("shop/shared", run, n);

    public override async Task<long> CountRowsAsync(int run)
    {
        await using var count = _db.CreateCommand(
            $"select count(*) from own_rows where run = {run}"
        );
        return (long)(await count.ExecuteScalarAsync())!;
    }
#endif

    public override async Task<long> CountItemsAsync(int run)
    {
        (long count, string? token) = (0, null);
        do
        {
            var range = KvRange.Prefix($"item_{run}_", limit: 1000);
            var page = await store.ScanAsync(new KvScan { Range = range, Continuation = token });
            (count, token) = (count + page.Entries.Count, page.Continuation);
        } while (token is not null);
        return count;
    }

    public override Task<int> StepsAsync(int steps) => RunAsync("flows/steps", steps);

    public override Task<int> FanOutAsync(int branches) => RunAsync("flows/fan", branches);

    public override Task<int> FanOutCallsAsync(int branches) => RunAsync("flows/calls", branches);

    public override Task SeedAsync(int count) =>
        Parallel.ForAsync(
            0,
            count,
            new ParallelOptions { MaxDegreeOfParallelism = 64 },
            async (id, _) => await store.SaveAsync(new Account(id, $"account {id}", 0))
        );

    public override async Task<long> SumAsync()
    {
        long sum = 0; // Reads through the index, which checks the index too.
        await foreach (
            var account in store.Query<Account>().Where(Account.By.Balance > 0).AllAsync()
        )
            sum += account.Balance;
        return sum;
    }

    private async Task EnqueueAsync(string function, int run, int n)
    {
        var result = await store.EnqueueJsonAsync(
            function,
            new Item(run, n),
            ShopJson.Default.Item
        );
        if (result.Status != CommitStatus.Committed)
            throw new InvalidOperationException(result.Reason);
    }

    private async Task<int> RunAsync(string function, int n)
    {
        var workflow = await workflows.WaitAsync(
            function,
            await workflows.StartAsync(function, new Size(n))
        );
        return workflow!.State == WorkflowState.Succeeded
            ? JsonSerializer.Deserialize<int>(workflow.Result!.Value.Body.Span)
            : throw new InvalidOperationException($"{workflow.State}: {workflow.Error}");
    }
}
