using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Search;
using Waverless.Workflows;

namespace Waverless.Testing.Guides;

/// <summary>Runs the code of docs/guides/search.md.</summary>
public sealed class SearchGuide
{
    [Fact]
    public async Task A_tag_finds_a_workflow_with_its_status_until_the_workflow_expires()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddSearchIndex();
            waverless.AddDunningFunctions();
        });
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var search = host.Services.GetRequiredService<IWorkSearch>();
        var options = new WorkflowOptions { Tags = ["customer:7"] };
        await workflows.StartAsync("billing/collect", 55, options);
        await host.RunUntilIdleAsync();

        var page = await search.ListWorkflowsAsync(new() { Tags = ["invoice:55"] });
        var status = page.Workflows[0].ReadCustomStatus<Dunning>();

        Assert.Equal(new(1), status);
        await host.AdvanceAsync(TimeSpan.FromDays(22));
        Assert.Empty((await search.ListWorkflowsAsync(new())).Workflows);
    }
}

internal sealed record Dunning(int Reminders);

[Functions("billing", Json = typeof(DunningJson))]
public static class DunningFunctions
{
    [Workflow]
    public static async Task CollectAsync(WorkflowContext flow, int invoice)
    {
        flow.AddTags($"invoice:{invoice}");
        flow.SetCustomStatus(new Dunning(Reminders: 1));
        await flow.WaitForEvent("paid", TimeSpan.FromDays(14));
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(Dunning))]
internal sealed partial class DunningJson : JsonSerializerContext;
