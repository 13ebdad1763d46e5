// Less than the other products do: a grain's state is durable, but its calls are not, and there is no
// index. A crash ends a chain and loses notifications. The rows that need durable messages do not apply.
using Orleans.Concurrency;

var builder = WebApplication.CreateBuilder(args);
var port = Bench.Number("BENCH_PORT", 0);
builder.UseOrleans(silo =>
    silo.UseLocalhostClustering(port, port + 1)
        .AddAdoNetGrainStorageAsDefault(storage =>
            (storage.Invariant, storage.ConnectionString) = ("Npgsql", Bench.Database)
        )
);
var app = builder.Build();
var grains = app.Services.GetRequiredService<IGrainFactory>();
app.MapPost(
    "/accounts/{id:int}",
    async (int id, Deposit deposit) =>
        $"{await grains.GetGrain<IAccount>(id).DepositAsync(deposit.Amount)}"
);
app.MapBench(() => new OrleansProduct(grains));
app.Run();

public interface IAccount : IGrainWithIntegerKey
{
    Task<long> DepositAsync(int amount);
}

public interface IHop : IGrainWithIntegerKey
{
    [OneWay]
    Task HopAsync(int run, int n);
}

public interface INotify : IGrainWithIntegerKey
{
    [OneWay]
    Task NotifyAsync(long id);
}

[GenerateSerializer]
public sealed class State
{
    [Id(0)]
    public long Balance { get; set; }

    [Id(1)]
    public int Run { get; set; }
}

public sealed class Account([PersistentState("account")] IPersistentState<State> state)
    : Grain,
        IAccount
{
    public async Task<long> DepositAsync(int amount)
    {
        state.State.Balance += amount;
        await state.WriteStateAsync();
        await GrainFactory.GetGrain<INotify>(0).NotifyAsync(this.GetPrimaryKeyLong());
        return state.State.Balance;
    }
}

public sealed class Hop([PersistentState("hop")] IPersistentState<State> state) : Grain, IHop
{
    public async Task HopAsync(int run, int n)
    {
        if (n == Bench.Hops)
        {
            Bench.Handled(run);
            return;
        }

        state.State.Run = run;
        await state.WriteStateAsync();
        await GrainFactory.GetGrain<IHop>(n + 1).HopAsync(run, n + 1);
    }
}

[StatelessWorker]
public sealed class Notify : Grain, INotify
{
    public Task NotifyAsync(long id)
    {
        Bench.Notified();
        return Task.CompletedTask;
    }
}

internal sealed class OrleansProduct(IGrainFactory grains) : Product
{
    private const string Json = "convert_from(payload, 'utf8')::json";

    public override Task StartChainAsync(int run) => grains.GetGrain<IHop>(0).HopAsync(run, 0);

    public override Task<long> CountItemsAsync(int run) =>
        SqlProduct.ScalarAsync(
            $"select count(*) from grains where kind = 'hop' and ({Json} ->> 'Run')::int = $1",
            run
        );

    public override Task SeedAsync(int count) =>
        Parallel.ForAsync(
            0,
            count,
            new ParallelOptions { MaxDegreeOfParallelism = 32 },
            async (id, _) => await grains.GetGrain<IAccount>(id).DepositAsync(0)
        );

    public override Task<long> SumAsync() =>
        SqlProduct.ScalarAsync(
            $"select sum(({Json} ->> 'Balance')::bigint)::bigint from grains where kind = 'account'"
        );
}
