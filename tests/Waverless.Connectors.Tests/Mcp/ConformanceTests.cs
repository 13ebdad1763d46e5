using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;
using Waverless.Connectors.Support;
using Waverless.Hosting;
using Waverless.Mcp;
using Waverless.Runtime;
using Waverless.SampleProcesses;
using Waverless.Tools;
using Waverless.Workflows;

namespace Waverless.Connectors.Mcp;

/// <summary>Runs the protocol's conformance suite, which prescribes the names of these tools.</summary>
public sealed class ConformanceTests
{
    private static readonly string[] Scenarios =
    [
        "tools-list",
        "tools-call-simple-text",
        "tools-call-image",
        "tools-call-audio",
        "tools-call-embedded-resource",
        "tools-call-mixed-content",
        "tools-call-error",
        "tools-call-with-progress",
        "tasks-lifecycle",
        "tasks-capability-negotiation",
        "tasks-dispatch-and-envelope",
        "tasks-mrtr-composition",
        "tasks-mrtr-input",
        "tasks-request-headers",
        "tasks-request-state-removal",
        "tasks-required-task-error",
        "tasks-wire-fields",
    ];

    [DeepRunFact]
    [ExpectsLog(Faults.Functions, LogId.McpToolThrew)]
    public async Task The_scenarios_for_tools_and_tasks_pass()
    {
        var program = Programs.Require("conformance");
        await using var host = await WebHost.StartAsync(Add);
        List<string> failures = [];

        foreach (var scenario in Scenarios)
        {
            await using var run = ChildProcess.StartAt(
                program,
                "server",
                "--url",
                $"{host.Url}mcp",
                "--scenario",
                scenario
            );

            // A scenario that skips all its checks also exits with 0.
            var code = await run.WaitForExitAsync();
            if (code != 0 || run.Output.Contains("Passed: 0/", StringComparison.Ordinal))
            {
                failures.Add(run.Output);
            }

            TestContext.Current.TestOutputHelper!.WriteLine(
                $"{scenario}: {run.Output.Split('\n').LastOrDefault(line => line.StartsWith("Passed"))}"
            );
        }

        Assert.True(failures is [], string.Concat(failures));
    }

    private static void Add(IWaverlessBuilder waverless)
    {
        waverless
            .Services.AddMcpServer()
            .WithWaverlessTasks()
            .WithRequestFilters(filters => filters.AddCallToolFilter(AskForName));
        byte[] bytes = [137, 80, 78, 71];
        Tool("test_simple_text", () => "text");
        Tool("test_image_content", () => Results.Bytes(bytes, "image/png"));
        Tool("test_audio_content", () => Results.Bytes(bytes, "audio/wav"));
        Tool("test_embedded_resource", () => bytes);
        Tool(
            "test_multiple_content_types",
            () =>
                new CallToolResult
                {
                    Content =
                    [
                        new TextContentBlock { Text = "text" },
                        ImageContentBlock.FromBytes(bytes, "image/png"),
                        new EmbeddedResourceBlock
                        {
                            Resource = new TextResourceContents { Uri = "test://a", Text = "a" },
                        },
                    ],
                }
        );
        Tool("test_error_handling", string () => throw new IOException());
        Tool("test_tool_with_progress", ReportAsync, ToolTask.Optional);
        Tool("greet", (string name) => $"Hello, {name}!");
        Tool("test_tool_with_task", (string name) => $"Hello, {name}!", ToolTask.Required);
        Tool("slow_compute", ComputeAsync, ToolTask.Optional);
        Tool("failing_job", string () => throw new IOException(), ToolTask.Required);
        Workflow<object?>(
            "protocol_error_job",
            async (flow, _) =>
            {
                await flow.Step(
                    "terminate",
                    async () =>
                        await flow
                            .Services.GetRequiredService<IWorkflows>()
                            .TerminateAsync("t/protocol_error_job", flow.Id)
                );
                await flow.Sleep(Timeout.InfiniteTimeSpan);
                return "";
            }
        );
        Workflow<string>(
            "confirm_delete",
            async (flow, filename) => $"{filename}: {(await AskAsync(flow))?.Action}"
        );
        Workflow<object?>(
            "multi_input",
            async (flow, _) => $"{(await Task.WhenAll(AskAsync(flow), AskAsync(flow))).Length}"
        );

        void Tool(string name, Delegate code, ToolTask task = ToolTask.None) =>
            waverless.AddFunction(
                $"t/{name}",
                code,
                f =>
                    f.AsTool(new() { Name = name, Task = task })
                        .Retry(1)
                        .Timeout(TimeSpan.FromMinutes(5))
            );

        void Workflow<T>(string name, Func<WorkflowContext, T, Task<string>> code) =>
            waverless.AddWorkflow($"t/{name}", code, f => f.AsTool(new() { Name = name }));
    }

    /// <summary>Asks for an argument before the task starts.</summary>
    private static McpRequestHandler<CallToolRequestParams, CallToolResult> AskForName(
        McpRequestHandler<CallToolRequestParams, CallToolResult> next
    ) =>
        (request, ct) =>
        {
            if (request.Params is { Name: "test_tool_with_task" } call)
            {
                call.Arguments =
                    call.InputResponses?.TryGetValue("user_name", out var answer) == true
                        ? answer.Deserialize(InputResponse.ElicitResultJsonTypeInfo)!.Content
                        : throw new InputRequiredException(
                            new Dictionary<string, InputRequest>
                            {
                                ["user_name"] = InputRequest.ForElicitation(
                                    new() { Message = "Name?", RequestedSchema = new() }
                                ),
                            }
                        );
            }

            return next(request, ct);
        };

    private static Task<ElicitResult?> AskAsync(WorkflowContext flow) =>
        flow.AskUser(new() { Message = "Continue?", RequestedSchema = new() });

    private static async Task<string> ComputeAsync(
        double seconds,
        string? label,
        CancellationToken ct
    )
    {
        await Task.Delay(TimeSpan.FromSeconds(seconds), ct);
        return $"Computed {label}";
    }

    private static async Task<string> ReportAsync(FunctionContext context)
    {
        for (var step = 0; step < 4; step++)
        {
            context.ReportProgress(step / 4.0);
            await Task.Delay(1_500);
        }

        return "done";
    }
}
