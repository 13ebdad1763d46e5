using Microsoft.Extensions.DependencyInjection;
using Waverless.Workflows;

namespace Waverless.Testing.Guides;

/// <summary>The requests and children of docs/guides/workflows.md.</summary>
public sealed class WorkflowRequestsGuide
{
    [Fact]
    public async Task A_caller_reserves_seats()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddWorkflow<int>("hall/sell", SellAsync)
        );
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var id = await workflows.StartAsync("hall/sell", 5);

        var left = await workflows.RequestReplyAsync<int>("hall/sell", id, "reserve", 3, "a-17");

        Assert.Equal(2, left);
    }

    [Fact]
    public async Task A_parent_sends_its_child_an_address()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddWorkflow<int, string?>("post/order", OrderAsync)
                .AddWorkflow<int, string?>(
                    "post/ship",
                    (flow, _) => flow.WaitForEvent<string>("address")
                )
        );
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        var ended = await workflows.WaitAsync(
            "post/order",
            await workflows.StartAsync("post/order", 1)
        );

        Assert.Equal("\"Elm Street 1\"", ended!.Result?.Text);
    }

    private static async Task SellAsync(WorkflowContext flow, int seats)
    {
        while (seats > 0)
        {
            using var request = await flow.WaitForRequest<int>("reserve");
            if (request.Data > seats)
            {
                request.Refuse($"Only {seats} seats are left.");
            }
            else
            {
                request.Reply(seats -= request.Data);
            }
        }
    }

    private static async Task<string?> OrderAsync(WorkflowContext flow, int parcel)
    {
        var child = await flow.StartChild<string>("post/ship", parcel);
        child.RaiseEvent("address", "Elm Street 1");
        return await child.WaitForResult();
    }
}
