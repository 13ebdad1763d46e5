// A host on PostgreSQL that the tests of the connectors kill. Settings: Database, Broker, Gate.
using Npgsql;
using Waverless.RabbitMQ;
using Waverless.Runtime;
using Waverless.Tools;

var builder = WebApplication.CreateBuilder(args);
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.Services.AddMcpServer().WithWaverlessTasks();
builder.Services.AddWaverless(waverless =>
{
    waverless.UsePostgres(builder.Configuration["Database"]!);
    waverless.AddFunction("shop/book", BookAsync, f => f.OnMessage().Sends("shop/booked"));
    waverless.AddFunction(
        "shop/report",
        ReportAsync,
        f => f.AsTool(new() { Task = ToolTask.Required }).Timeout(TimeSpan.FromMinutes(5))
    );
    if (builder.Configuration["Broker"] is { } broker)
    {
        waverless.AddRabbitMq(
            broker,
            rabbit =>
                rabbit
                    .Consume("crash-in", "shop/book", queue => queue.Order = QueueOrder.Header)
                    .Publish("shop/booked", "", "crash-out")
        );
    }
    else
    {
        waverless.AddFunction("shop/booked", () => { }, f => f.OnMessage());
    }
});
var app = builder.Build();
app.MapWaverless();
app.MapMcp("/mcp");
await app.StartAsync();
Console.WriteLine($"ready {app.Urls.First()}");
await app.WaitForShutdownAsync();

static async Task BookAsync(string number, FunctionContext context, NpgsqlTransaction sql)
{
    await using var insert = new NpgsqlCommand(
        "INSERT INTO booked (number) VALUES ($1::int)",
        sql.Connection,
        sql
    );
    insert.Parameters.Add(new() { Value = number });
    await insert.ExecuteNonQueryAsync();
    await context.EnqueueTextAsync("shop/booked", number);
}

// Runs until the file `Gate` exists, and returns the id of its process.
async Task<int> ReportAsync(FunctionContext context)
{
    context.ReportProgress(0.5, $"process {Environment.ProcessId}");
    while (!File.Exists(builder.Configuration["Gate"]))
    {
        await Task.Delay(50, context.CancellationToken);
    }

    return Environment.ProcessId;
}
