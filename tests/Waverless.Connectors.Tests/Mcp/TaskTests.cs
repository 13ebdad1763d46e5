using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;
using Waverless.Connectors.Guides;
using Waverless.Connectors.Support;
using Waverless.Flow;
using Waverless.Jobs;
using Waverless.SampleProcesses;
using Waverless.Tenancy;
using Waverless.Tools;
using Waverless.Workflows;

namespace Waverless.Connectors.Mcp;

public sealed class TaskTests
{
    private const string GuessedId = "0af7651916cd43dd8448eb211c80319c";
    private const string Tea = """{"item":"tea"}""";
    private const string Forever = """{"shelves":100000}""";

    [Theory]
    [InlineData("stock_audit", Forever, false)]
    [InlineData("stock_audit", Forever, true)]
    [InlineData("stock_discard", Tea, false)]
    [InlineData("stock_discard", Tea, true)]
    public async Task Only_its_user_can_read_or_cancel_a_task(
        string tool,
        string arguments,
        bool isPaused
    )
    {
        await using var host = await StartAsync(hasTenants: true);
        await using var ann = await WebHost.ConnectAsync(host.Url, "ann@acme", elicitation: new());
        if (isPaused)
        {
            using var operators = TenantScope.BeginAcross();
            await host.Get<IFlowControl>().PauseAsync(FlowTarget.ForApp("stock"));
        }

        var task = await ann.StartAsync(tool, arguments);

        foreach (var user in new[] { "bob@acme", "ann@globex", null })
        {
            await using var other = await WebHost.ConnectAsync(host.Url, user);
            await Assert.ThrowsAsync<McpProtocolException>(async () =>
                await other.GetTaskAsync(task)
            );
            await Assert.ThrowsAsync<McpProtocolException>(async () =>
                await other.CancelTaskAsync(task)
            );
        }

        Assert.IsNotType<CancelledTaskResult>(await ann.GetTaskAsync(task));
        await ann.CancelTaskAsync(task);
        await ann.WaitAsync<CancelledTaskResult>(task);
    }

    [Theory]
    [InlineData("stock/discard/INV-1")]
    [InlineData("stock/discard/" + GuessedId)]
    [InlineData("stock/discard/")]
    [InlineData("x/y/z")]
    [InlineData("//")]
    [InlineData("unknown")]
    public async Task An_id_that_no_tool_has_returned_is_unknown(string id)
    {
        await using var host = await StartAsync();
        await host.Get<IWorkflows>()
            .StartAsync("stock/discard", "tea", new WorkflowOptions { Id = "INV-1" });
        await host.Get<IWorkflows>()
            .StartAsync("stock/discard", "tea", new WorkflowOptions { Id = GuessedId });
        await using var ann = await WebHost.ConnectAsync(host.Url, "ann@acme", elicitation: new());

        var failure = await Assert.ThrowsAsync<McpProtocolException>(async () =>
            await ann.GetTaskAsync(id)
        );

        Assert.Equal(McpErrorCode.InvalidParams, failure.ErrorCode);
    }

    [Theory]
    [InlineData("stock_discard", Tea)]
    [InlineData("flows_parent", """{"item":{"name":"tea"}}""")]
    public async Task A_workflow_or_its_child_asks_the_user_and_continues_with_the_answer(
        string tool,
        string arguments
    )
    {
        await using var host = await StartAsync(hasTenants: true);
        await using var ann = await WebHost.ConnectAsync(host.Url, "ann@acme", elicitation: new());
        var task = await ann.StartAsync(tool, arguments);

        var (key, question) = Assert.Single(
            (await ann.WaitAsync<InputRequiredTaskResult>(task)).InputRequests!
        );
        await ann.UpdateTaskAsync(
            new()
            {
                TaskId = task,
                InputResponses = new Dictionary<string, InputResponse>
                {
                    [key] = InputResponse.FromElicitResult(new() { Action = "accept" }),
                },
            }
        );

        Assert.Equal("Discard all tea?", question.ElicitationParams!.Message);
        Assert.Equal("discarded", await ann.ResultOfAsync(task));
    }

    [Theory]
    [InlineData("stock_audit", Forever)]
    [InlineData("stock_discard", Tea)]
    public async Task A_filter_of_the_server_can_prevent_a_task(string tool, string arguments)
    {
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddStockFunctions()
                .Services.AddMcpServer()
                .WithWaverlessTasks()
                .WithRequestFilters(filters =>
                    filters.AddCallToolFilter(_ =>
                        (_, _) => new(new CallToolResult { IsError = true })
                    )
                )
        );
        await using var ann = await WebHost.ConnectAsync(host.Url, "ann@acme", elicitation: new());

        var answer = await ann.CallToolAsTaskAsync(Calls.Of(tool, arguments));

        Assert.Null(answer.TaskCreated);
        Assert.Empty((await host.Get<IJobs>().ListAsync()).Jobs);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("2025-06-18")]
    public async Task The_result_of_a_workflow_has_the_JSON_options_of_the_host_and_a_schema(
        string? version
    )
    {
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddWorkflow<Plan, Plan>("a/plan", EchoAsync, f => f.AsTool(new()))
                .Services.ConfigureHttpJsonOptions(json =>
                {
                    json.SerializerOptions.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
                    json.SerializerOptions.Converters.Add(new JsonStringEnumConverter());
                })
                .AddMcpServer()
                .WithWaverlessTasks()
        );
        await using var ann = await WebHost.ConnectAsync(host.Url, "ann@acme", version);
        const string Friday = """{"due_day":"Friday"}""";
        const string Arguments = $$"""{"plan":{{Friday}}}""";

        var result = version is null
            ? await ann.ResultOfAsync(await ann.StartAsync("a_plan", Arguments))
            : (await ann.RunAsync("a_plan", Arguments)).Text();

        Assert.Equal(Friday, result);
        Assert.Contains("due_day", $"{Assert.Single(await ann.ListToolsAsync()).ReturnJsonSchema}");
    }

    [FullRunFact]
    public async Task A_client_without_tasks_waits_for_a_job_and_cannot_answer_a_question()
    {
        await using var host = await StartAsync();
        await using var ann = await WebHost.ConnectAsync(host.Url, "ann@acme", "2025-06-18");

        Assert.Equal("2 shelves", (await ann.RunAsync("stock_audit", """{"shelves":2}""")).Text());
        Assert.Contains("has a question", (await ann.RunAsync("stock_discard", Tea)).Text());
    }

    [DeepRunFact]
    [Alone]
    [ExpectsLog(Faults.Store | Faults.Peers | Faults.Database)]
    public async Task A_task_finishes_on_another_host_after_a_kill()
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        using var database = PostgresServer.Start();
        var gate = Path.Combine(database.Folder, "gate");
        string[] settings = [$"--Database={database.ConnectionString}", $"--Gate={gate}"];
        await using var first = ChildProcess.Start("Waverless.ConnectorNode", settings);
        await using var one = await ConnectAsync(first);
        var task = await one.StartAsync("shop_report");
        await Eventually.HoldsAsync(async () =>
            (await one.GetTaskAsync(task)).StatusMessage == $"50 % process {first.Id}"
        );

        await first.KillAsync();
        await File.WriteAllTextAsync(gate, "");
        await using var second = ChildProcess.Start("Waverless.ConnectorNode", settings);
        await using var other = await ConnectAsync(second);

        Assert.Equal($"{second.Id}", await other.ResultOfAsync(task));

        static async Task<ModelContextProtocol.Client.McpClient> ConnectAsync(ChildProcess host) =>
            await WebHost.ConnectAsync(
                new((await host.WaitForLineAsync("ready http")).Split(' ')[^1])
            );
    }

    private static Task<WebHost> StartAsync(bool hasTenants = false) =>
        WebHost.StartAsync(waverless =>
        {
            waverless.AddStockFunctions().Services.AddMcpServer().WithWaverlessTasks();
            waverless.AddWorkflow(
                "flows/parent",
                (WorkflowContext flow, Item item) => flow.Call<string>("stock/discard", item.Name),
                f => f.Sends("stock/discard").AsTool(new())
            );
            if (hasTenants)
            {
                waverless.UseTenants(tenants => tenants.FromClaim("tid"));
            }
        });

    private static Task<Plan> EchoAsync(WorkflowContext flow, Plan plan) => Task.FromResult(plan);

    private sealed record Item(string Name);

    private sealed record Plan(DayOfWeek DueDay);
}
