using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Functions;
using Waverless.Mcp;
using Waverless.Runtime;
using Waverless.Tools;
using Waverless.Workflows;

namespace Waverless.Connectors.Guides;

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(int))]
public sealed partial class StockJson : JsonSerializerContext;

[Functions("stock", Json = typeof(StockJson))]
public static class StockFunctions
{
    [Tool("Returns how many of an item are in stock."), Authorize, Reads("stock_{}")]
    public static async Task<int> Count(
        [Description("Name of the item")] string item,
        FunctionContext context
    ) => await context.GetJsonAsync<int>($"stock_{item}");

    [Tool("Counts all shelves.", Task = ToolTask.Optional), Authorize]
    public static async Task<string> Audit(int shelves, FunctionContext context)
    {
        for (var shelf = 0; shelf < shelves; shelf++)
        {
            context.ReportProgress((double)shelf / shelves, $"shelf {shelf}");
            await Task.Delay(100, context.CancellationToken);
        }

        return $"{shelves} shelves";
    }

    [Tool("Discards an item, if the user agrees."), Workflow, Authorize]
    public static async Task<string> Discard(WorkflowContext flow, string item)
    {
        var answer = await flow.AskUser(
            new() { Message = $"Discard all {item}?", RequestedSchema = new() },
            TimeSpan.FromDays(1)
        );
        return answer is { IsAccepted: true } ? "discarded" : "kept";
    }
}

/// <summary>The code of docs/guides/mcp.md.</summary>
public sealed class McpGuide
{
    [Fact]
    public async Task The_endpoint_requires_a_user()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAuthorization().AddAuthentication().AddBearerToken();
        builder.Services.AddWaverless(waverless => waverless.UseMemory().AddStockFunctions());

        builder.Services.AddMcpServer().WithWaverlessTools();
        var app = builder.Build();
        app.MapWaverless();
        app.MapMcp("/mcp").RequireAuthorization();

        await using var owner = app;
        await app.StartAsync();
        var failure = await Assert.ThrowsAsync<HttpRequestException>(() =>
            Support.WebHost.ConnectAsync(new(app.Urls.First()))
        );
        Assert.Equal(System.Net.HttpStatusCode.Unauthorized, failure.StatusCode);
        await app.StopAsync();
    }
}
