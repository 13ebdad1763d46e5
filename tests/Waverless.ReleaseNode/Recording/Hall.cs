using Waverless.Hosting;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Search;
using Waverless.Workflows;

namespace Waverless.ReleaseNode.Recording;

/// <summary>Live output, tags in the search index, and a workflow with scopes and replies.</summary>
internal static class Hall
{
    public static void Add(IWaverlessBuilder waverless, string phase)
    {
        waverless.AddSearchIndex();
        waverless.AddFunction(
            "shop/import",
            (string text, FunctionContext context) =>
            {
                context.AppendOutput($"{text} in {phase}");
                context.AppendJsonOutput(new Payment(7));
            },
            f => f.OnMessage()
        );
        waverless.AddWorkflow(
            "shop/sell",
            async (WorkflowContext flow, int seats) =>
            {
                flow.AddTags("hall:north");
                var opened = await flow.RaceForResult(
                    async () => await flow.WaitForEvent<string>("open") ?? "",
                    async () => await flow.Step("open", () => Task.FromResult(phase))
                );
                try
                {
                    while (true)
                    {
                        using var request = await flow.WaitForRequest<int>("reserve");
                        var sold = await flow.Step("sell", () => Task.FromResult(phase));
                        seats -= request.Data;
                        flow.SetCustomStatus(new Payment(seats));
                        await flow.AppendOutput($"{seats} left in {sold}");
                        request.Reply($"{seats} left, opened in {opened}, sold in {sold}");
                    }
                }
                finally
                {
                    await flow.Cleanup(() => flow.Call("shop/note", "cleanup"));
                }
            }
        );
    }

    public static async Task<string?> ReserveAsync(RecordedHost host, string request) =>
        await host.Workflows.RequestReplyAsync<string>("shop/sell", "w2", "reserve", 3, request);
}
