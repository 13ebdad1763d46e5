// Steps are ordinary activities: results of local activities are not stored one by one. An activity's
// row and its completion are two commits, so the row "sql" does not apply. Temporal has no entities.
using Temporalio.Activities;
using Temporalio.Client;
using Temporalio.Extensions.Hosting;
using Temporalio.Workflows;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddTemporalClient($"127.0.0.1:{Bench.Number("BENCH_PORT", 0)}", "default");
builder
    .Services.AddHostedTemporalWorker("bench")
    .AddStaticActivities(typeof(Work))
    .AddWorkflow<ItemsFlow>()
    .AddWorkflow<StepsFlow>()
    .AddWorkflow<FanFlow>();
var app = builder.Build();
var product = new TemporalProduct(app.Services.GetRequiredService<ITemporalClient>());
app.MapPost("/accounts/{id:int}", async () => $"{await product.StepsAsync(1)}"); // for the time to start only
app.MapBench(() => product);
app.Run();

public static class Work
{
    public static readonly ActivityOptions Options = new()
    {
        StartToCloseTimeout = TimeSpan.FromMinutes(1),
    };

    [Activity]
    public static int Add(int sum) => sum + 1;

    [Activity]
    public static Task PutAsync(int run, int n) =>
        SqlProduct.ScalarAsync(
            "insert into own_rows values ($1, $2) on conflict do nothing",
            run,
            n
        );
}

[Workflow]
public sealed class ItemsFlow
{
    [WorkflowRun]
    public async Task RunAsync(int run, int first, int count)
    {
        foreach (var n in Enumerable.Range(first, count))
            await Workflow.ExecuteActivityAsync(() => Work.PutAsync(run, n), Work.Options);
        if (!Workflow.Unsafe.IsReplaying)
            Bench.Handled(run);
    }
}

[Workflow]
public sealed class StepsFlow
{
    [WorkflowRun]
    public async Task<int> RunAsync(int steps)
    {
        var sum = 0;
        for (var i = 0; i < steps; i++)
            sum = await Workflow.ExecuteActivityAsync(() => Work.Add(sum), Work.Options);
        return sum;
    }
}

[Workflow]
public sealed class FanFlow
{
    [WorkflowRun]
    public async Task<int> RunAsync(int branches)
    {
        var parts = Enumerable
            .Range(0, branches)
            .Select(_ => Workflow.ExecuteActivityAsync(() => Work.Add(0), Work.Options));
        return (await Workflow.WhenAllAsync(parts)).Sum();
    }
}

internal sealed class TemporalProduct(ITemporalClient client) : SqlProduct
{
    private static WorkflowOptions Options =>
        new(Guid.NewGuid().ToString(), "bench") { RequestEagerStart = true };

    public override Task StartChainAsync(int run) =>
        client.StartWorkflowAsync((ItemsFlow f) => f.RunAsync(run, 0, Bench.Hops), Options);

    public override Task SendAsync(int run, int n) =>
        client.StartWorkflowAsync((ItemsFlow f) => f.RunAsync(run, n, 1), Options);

    public override Task<int> StepsAsync(int steps) =>
        client.ExecuteWorkflowAsync((StepsFlow f) => f.RunAsync(steps), Options);

    public override Task<int> FanOutCallsAsync(int branches) =>
        client.ExecuteWorkflowAsync((FanFlow f) => f.RunAsync(branches), Options);

    public override Task<long> SumAsync() => throw new NotSupportedException();
}
