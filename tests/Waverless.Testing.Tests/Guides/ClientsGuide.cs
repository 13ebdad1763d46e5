using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Functions;
using Waverless.Workflows;

namespace Waverless.Testing.Guides;

/// <summary>The code about attributes and typed clients in docs/guides/workflows.md.</summary>
public sealed class ClientsGuide
{
    [Fact]
    public async Task A_client_starts_a_workflow_and_reads_its_result()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddLeaveFunctions()
        );
        var leave = host.GetClient<LeaveClient>();

        var workflow = await leave.StartApproveAsync(new LeaveRequest("ann", 3));
        await workflow.RaiseEventAsync("decision", true);
        var answer = await workflow.GetResultAsync();

        Assert.Equal("3 days for ann", answer);
    }
}

public sealed record LeaveRequest(string Name, int Days);

[Functions("leave", Json = typeof(LeaveJson))]
public static class LeaveFunctions
{
    [Workflow]
    public static async Task<string> ApproveAsync(WorkflowContext flow, LeaveRequest request)
    {
        var isApproved = await flow.WaitForEvent("decision", LeaveJson.Default.Boolean);
        return isApproved ? $"{request.Days} days for {request.Name}" : "refused";
    }
}

[FunctionClient(typeof(LeaveFunctions))]
public sealed partial class LeaveClient;

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(LeaveRequest))]
[JsonSerializable(typeof(bool))]
internal sealed partial class LeaveJson : JsonSerializerContext;
