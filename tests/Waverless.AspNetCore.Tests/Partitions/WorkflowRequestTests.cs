using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Nodes;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Partitions;

/// <summary>Requests to workflows across hosts, restarts and layouts.</summary>
public sealed class WorkflowRequestTests : IDisposable
{
    private const string Function = "bank/sum";
    private static readonly string[] Ids = ["a", "b", "c", "d", "e", "f"];
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [FullRunFact]
    public async Task Replies_survive_restarts_repartitionings_and_a_rename()
    {
        foreach (var (round, partitions) in ((int[])[1, 4, 2]).Index())
        {
            var function = round < 2 ? Function : "bank/total";
            await using var node = await WebNode.StartAsync(w =>
                Add(w, partitions, function)
                    .Configure(options => options.DataFolder = _folder.FullName)
            );
            await Eventually.HoldsAsync(() =>
                !node.Services.GetRequiredService<Node>().Layouts.Changes.Any()
            );
            var workflows = node.Services.GetRequiredService<IWorkflows>();
            foreach (var id in Ids)
            {
                await StartAsync(workflows, id);
                await workflows.RaiseEventAsync(function, id, "go");
                for (var n = 1; n <= round + 1; n++)
                {
                    Assert.Equal(
                        $"{n} secret",
                        await workflows.RequestReplyAsync<string>(function, id, "add", 1, $"{n}")
                    );
                }
            }
        }
    }

    [FullRunFact]
    public async Task A_caller_waits_while_another_node_restarts()
    {
        await using var cluster = await WebCluster.StartAsync(
            3,
            w => Add(w, 4),
            (WebCluster.KeepsData, "yes")
        );
        var workflows = cluster.ServicesOf(2).GetRequiredService<IWorkflows>();
        List<Task<string>> calls = [];
        foreach (var id in Ids)
        {
            await StartAsync(workflows, id);
            calls.Add(workflows.RequestReplyAsync<string>(Function, id, "add", 1).AsTask());
            await Eventually.HoldsAsync(async () =>
                (await workflows.ReadHistoryAsync(Function, id))!.Any(step => step.Kind == "event")
            );
        }

        await cluster.StopAsync(3);
        await cluster.RestartAsync(3);
        foreach (var id in Ids)
        {
            await workflows.RaiseEventAsync(Function, id, "go");
        }

        Assert.All(await Task.WhenAll(calls), reply => Assert.Equal("1 secret", reply));
    }

    [Fact]
    public async Task The_management_route_masks_the_reply()
    {
        const string Route = $"/_waverless/api/v1/workflows/{Function}";
        await using var node = await WebNode.StartAsync(w => Add(w, 1));
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        await StartAsync(workflows, "a");
        await workflows.RaiseEventAsync(Function, "a", "go");

        using var body = new StringContent("2");
        using var replied = await node.Client.PostAsync(
            $"{Route}/a/requests/add?requestId=r",
            body
        );
        using var missing = await node.Client.PostAsync($"{Route}/b/requests/add", null);

        Assert.Equal("""{"reply":"***"}""", await replied.Content.ReadAsStringAsync());
        Assert.Equal(404, (int)missing.StatusCode);
    }

    private static ValueTask<string> StartAsync(IWorkflows workflows, string id) =>
        workflows.StartAsync(
            Function,
            new Account($"key{id}", "secret", 0),
            new WorkflowOptions { Id = id }
        );

    private static IWaverlessBuilder Add(
        IWaverlessBuilder waverless,
        int partitions,
        string function = Function
    ) =>
        waverless
            .ConfigureApp("bank", app => app.Partitions(partitions))
            .AddWorkflow(
                function,
                async (WorkflowContext flow, Account account) =>
                {
                    await flow.WaitForEvent("go");
                    using var request = await flow.WaitForRequest<int>("add");
                    request.Reply($"{account.Sum + request.Data} {account.Pin}");
                    flow.ContinueAsNew(account with { Sum = account.Sum + request.Data });
                },
                f => (function == Function ? f : f.FormerNames("sum")).PartitionBy("key")
            );

    private sealed record Account(string Key, [property: Sensitive] string Pin, int Sum);
}
