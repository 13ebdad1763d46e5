using System.Collections.Concurrent;
using JasperFx;
using JasperFx.CodeGeneration;
using Marten;
using Wolverine;
using Wolverine.Marten;
using Wolverine.Runtime;
using Wolverine.Transports;
#if BROKER
using Wolverine.RabbitMQ;
#endif

var builder = WebApplication.CreateBuilder(args);
builder.Services.CritterStackDefaults(x => x.Production.GeneratedCodeMode = TypeLoadMode.Static);
builder
    .Services.AddMarten(marten =>
    {
        marten.Connection(Bench.Database);
        marten.Schema.For<Account>().Index(account => account.Balance);
        marten.RegisterDocumentType<Item>();
    })
    .UseLightweightSessions()
    .IntegrateWithWolverine();
builder.Host.UseWolverine(wolverine =>
{
    wolverine.Durability.Mode = DurabilityMode.Solo; // one node, as for the other products
    wolverine.Policies.AutoApplyTransactions();
    wolverine.Policies.UseDurableLocalQueues();
    // The default is one handler per core, and back pressure from 1,000 waiting messages.
    foreach (
        var queue in new[]
        {
            wolverine.LocalQueueFor<Put>(),
            wolverine.LocalQueueFor<Insert>(),
            wolverine.LocalQueueFor<Notify>(),
            wolverine.LocalQueueFor<StartFlow>(),
            wolverine.LocalQueueFor<NextStep>(),
            wolverine.LocalQueueFor<Branch>(),
            wolverine.LocalQueueFor<Ended>(),
        }
    )
        queue
            .UseDurableInbox(new BufferingLimits(100_000, 50_000))
            .MaximumParallelMessages(Bench.Number("BENCH_WORKERS", 32));
    wolverine
        .LocalQueueFor<BranchDone>()
        .UseDurableInbox(new BufferingLimits(100_000, 50_000))
        .Sequential();
#if BROKER
    // Confirmations and the prefetch count are not the defaults. They are those of Waverless.
    wolverine
        .UseRabbitMq(new Uri(Broker.Address))
        .DisableDeadLetterQueueing()
        .ConfigureChannelCreation(channel =>
        {
            channel.PublisherConfirmationsEnabled = true;
            channel.PublisherConfirmationTrackingEnabled = true;
        });
    wolverine
        .ListenToRabbitQueue(Broker.Input)
        .PreFetchCount(500)
        .DefaultIncomingMessage<Placed>()
        .UseDurableInbox(new BufferingLimits(100_000, 50_000))
        .MaximumParallelMessages(Bench.Number("BENCH_WORKERS", 32));
    wolverine.PublishMessage<Accepted>().ToRabbitQueue(Broker.Output).UseDurableOutbox();
#endif
});
var app = builder.Build();
app.MapPost(
    "/accounts/{id:int}",
    async (int id, Deposit deposit, IDocumentSession session, IMartenOutbox outbox) =>
    {
        await session.BeginTransactionAsync(default);
        var found = await session.QueryAsync<Account>("where id = ? for update", id + 1);
        var account = found.FirstOrDefault() ?? new Account(id + 1, "new", 0);
        account = account with { Balance = account.Balance + deposit.Amount };
        session.Store(account);
        await outbox.PublishAsync(new Notify(id));
        await session.SaveChangesAsync();
        return $"{account.Balance}";
    }
);
app.MapBench(() =>
    new WolverineProduct(
        app.Services.GetRequiredService<IWolverineRuntime>(),
        app.Services.GetRequiredService<IDocumentStore>()
    )
);
#if BROKER
if (args is [])
    await Broker.Client.ConnectAsync();
#endif
return await app.RunJasperFxCommands(args);

// Marten reads the id 0 as "not assigned", so account n has the id n + 1.
public sealed record Account(int Id, string Name, long Balance);

public sealed record Item(long Id, int Run, int N)
{
    public static Item Of(int run, int n) => new(((long)run << 32) + n, run, n);
}

public sealed record Hop(int Run, int N);

public sealed record Put(int Run, int N);

public sealed record Insert(int Run, int N);

public sealed record Notify(int Id);

public sealed record StartFlow(Guid FlowId, int Size, bool FansOut);

public sealed record NextStep(Guid FlowId);

public sealed record Branch(Guid Id);

public sealed record BranchDone(Guid FlowId);

public sealed record Ended(Guid Id, int Sum);

public static class ShopHandler
{
    public static Hop? Handle(Hop hop, IDocumentSession session)
    {
        if (hop.N == Bench.Hops)
        {
            Bench.Handled(hop.Run);
            return null;
        }

        session.Store(Item.Of(hop.Run, hop.N));
        return hop with { N = hop.N + 1 };
    }

    public static void Handle(Put put, IDocumentSession session)
    {
        session.Store(Item.Of(put.Run, put.N));
        Bench.Handled(put.Run);
    }

    public static void Handle(Insert insert, IDocumentSession session)
    {
        session.QueueSqlCommand("insert into own_rows values (?, ?)", insert.Run, insert.N);
        Bench.Handled(insert.Run);
    }

#if BROKER
    public static Accepted Handle(Placed placed, IDocumentSession session)
    {
        session.Store(Item.Of(placed.Run, placed.N));
        return new(placed.Run, placed.N);
    }
#endif

    public static void Handle(Notify notify) => Bench.Notified();

    public static BranchDone Handle(Branch branch, IDocumentSession session) => new(branch.Id);

    public static void Handle(Ended ended) =>
        WolverineProduct.Waiting.GetValueOrDefault(ended.Id)?.TrySetResult(ended.Sum);
}

// Wolverine's workflows are sagas: each step loads the state, stores it, and sends the next message.
public sealed class Flow : Saga
{
    public Guid Id { get; set; }
    public int Size { get; set; }
    public int Sum { get; set; }

    public static (Flow, OutgoingMessages) Start(StartFlow start)
    {
        OutgoingMessages next = start.FansOut
            ? [.. Enumerable.Range(0, start.Size).Select(_ => new Branch(start.FlowId))]
            : [new NextStep(start.FlowId)];
        return (new Flow { Id = start.FlowId, Size = start.Size }, next);
    }

    public OutgoingMessages Handle(NextStep step) => ++Sum < Size ? [step] : End();

    public OutgoingMessages Handle(BranchDone done) => ++Sum < Size ? [] : End();

    private OutgoingMessages End()
    {
        MarkCompleted();
        return [new Ended(Id, Sum)];
    }
}

internal sealed class WolverineProduct(IWolverineRuntime runtime, IDocumentStore store) : Product
{
    public static readonly ConcurrentDictionary<Guid, TaskCompletionSource<int>> Waiting = new();

    public override Task StartChainAsync(int run) => PublishAsync(new Hop(run, 0));

    public override Task SendAsync(int run, int n) => PublishAsync(new Put(run, n));

    public override Task SendSqlAsync(int run, int n) => PublishAsync(new Insert(run, n));

    public override Task<long> CountItemsAsync(int run) =>
        ScalarAsync(
            "select count(*) from mt_doc_item "
                + $"where id between {Item.Of(run, 0).Id} and {Item.Of(run, 1 << 30).Id}"
        );

    public override Task<long> CountRowsAsync(int run) =>
        ScalarAsync($"select count(*) from own_rows where run = {run}");

    public override Task<int> StepsAsync(int steps) => RunAsync(steps, false);

    public override Task<int> FanOutCallsAsync(int branches) => RunAsync(branches, true);

    public override async Task SeedAsync(int count)
    {
        await store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();
        var accounts = Enumerable.Range(1, count).Select(id => new Account(id, $"account {id}", 0));
        await using var session = store.LightweightSession();
        session.Store(accounts);
        await session.SaveChangesAsync();
    }

    public override Task<long> SumAsync() =>
        ScalarAsync("select sum((data ->> 'Balance')::bigint)::bigint from mt_doc_account");

    private Task PublishAsync(object message) =>
        new MessageBus(runtime).PublishAsync(message).AsTask();

    private async Task<long> ScalarAsync(string sql)
    {
        await using var session = store.QuerySession();
        return (await session.QueryAsync<long>(sql))[0];
    }

    private async Task<int> RunAsync(int size, bool fansOut)
    {
        var id = Guid.CreateVersion7();
        var ended = Waiting[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await PublishAsync(new StartFlow(id, size, fansOut));
        var sum = await ended.Task;
        Waiting.TryRemove(id, out _);
        return sum;
    }
}
