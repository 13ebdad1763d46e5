// No product: the least that hand-written SQL does for the same work, with one transaction per
// message. It has no retries, no recovery after a crash and no second node.
using System.Threading.Channels;
using Npgsql;

var app = WebApplication.CreateBuilder(args).Build();
var product = new NpgsqlProduct();
app.MapPost("/accounts/{id:int}", product.DepositAsync);
app.MapBench(() => product);
app.Run();

internal sealed class NpgsqlProduct : SqlProduct
{
    private readonly Channel<Func<Task>> _ready = Channel.CreateUnbounded<Func<Task>>();

    public NpgsqlProduct() =>
        _ = Parallel.ForEachAsync(
            _ready.Reader.ReadAllAsync(),
            new ParallelOptions { MaxDegreeOfParallelism = 32 },
            async (work, _) => await work()
        );

    public override async Task StartChainAsync(int run)
    {
        var id = Guid.CreateVersion7();
        await CommitAsync(Enqueue(id));
        for (var n = 0; n < Bench.Hops; n++)
            await CommitAsync(Complete(id), Insert(run, n), Enqueue(id = Guid.CreateVersion7()));
        Bench.Handled(run);
        await CommitAsync(Complete(id));
    }

    public override async Task SendAsync(int run, int n)
    {
        var id = Guid.CreateVersion7();
        await CommitAsync(Enqueue(id));
        _ready.Writer.TryWrite(async () =>
        {
            await CommitAsync(Insert(run, n), Complete(id));
            Bench.Handled(run);
        });
    }

    // The handler awaits its own statement in an open transaction, as it does with Waverless.
    public override async Task SendSqlAsync(int run, int n)
    {
        var id = Guid.CreateVersion7();
        await CommitAsync(Enqueue(id));
        _ready.Writer.TryWrite(async () =>
        {
            await using var connection = await Db.OpenConnectionAsync();
            await using var transaction = await connection.BeginTransactionAsync();
            await RunAsync(connection, Insert(run, n));
            await RunAsync(connection, Complete(id), new("commit"));
            Bench.Handled(run);
        });
    }

    // One commit for the start, and one for each step.
    public override async Task<int> StepsAsync(int steps)
    {
        var sum = -1;
        while (sum < steps)
        {
            await CommitAsync(Enqueue(Guid.CreateVersion7()));
            sum++;
        }

        return sum;
    }

    public async Task<string> DepositAsync(int id, Deposit deposit)
    {
        var message = Guid.CreateVersion7();
        await using var connection = await Db.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await using var read = Command(
            connection,
            "select balance from accounts where id = $1 for update",
            id
        );
        var balance = (long)(await read.ExecuteScalarAsync())! + deposit.Amount;
        await RunAsync(
            connection,
            Of("update accounts set balance = $2 where id = $1", id, balance),
            Enqueue(message),
            new("commit")
        );
        _ready.Writer.TryWrite(async () =>
        {
            await CommitAsync(Complete(message));
            Bench.Notified();
        });
        return $"{balance}";
    }

    private static NpgsqlBatchCommand Enqueue(Guid id) =>
        Of("insert into queue values ($1, $2)", id, """{"run":1,"n":1}""");

    private static NpgsqlBatchCommand Complete(Guid id) =>
        Of("delete from queue where id = $1", id);

    private static NpgsqlBatchCommand Insert(int run, int n) =>
        Of("insert into own_rows values ($1, $2)", run, n);

    private static NpgsqlBatchCommand Of(string sql, params object[] values)
    {
        var command = new NpgsqlBatchCommand(sql);
        foreach (var value in values)
            command.Parameters.Add(new() { Value = value });
        return command;
    }

    private static async Task CommitAsync(params NpgsqlBatchCommand[] commands)
    {
        await using var connection = await Db.OpenConnectionAsync();
        await RunAsync(connection, commands);
    }

    private static async Task RunAsync(
        NpgsqlConnection connection,
        params NpgsqlBatchCommand[] commands
    )
    {
        await using var batch = new NpgsqlBatch(connection);
        foreach (var command in commands)
            batch.BatchCommands.Add(command);
        await batch.ExecuteNonQueryAsync();
    }
}
