using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Management;

public sealed class FailingStepTests : IDisposable
{
    private readonly SemaphoreSlim _proceed = new(2);
    private int _attempts;

    public void Dispose() => _proceed.Dispose();

    [FullRunTheory]
    [InlineData(true)]
    [InlineData(false)]
    [ExpectsLog(LogId.StepRetried)]
    public async Task Every_node_shows_a_step_from_its_third_error_until_its_end(bool succeeds)
    {
        await using var cluster = await WebCluster.StartAsync(
            2,
            w =>
                w.AddWorkflow(
                    "shop/pay",
                    async (WorkflowContext flow, string _) =>
                    {
                        await flow.Step("charge", ChargeAsync);
                        await flow.Step("ship", ct => _proceed.WaitAsync(ct));
                    },
                    f => f.Retry(9, TimeSpan.FromMilliseconds(1))
                )
        );
        var workflows = cluster.ServicesOf(1).GetRequiredService<IWorkflows>();
        await workflows.StartAsync("shop/pay", "", new WorkflowOptions { Id = "a&b" });
        await Eventually.HoldsAsync(() => Volatile.Read(ref _attempts) == 3);
        Assert.Null(await FindAlertAsync(cluster.Clients[0]));

        _proceed.Release();
        await Eventually.HoldsAsync(() => Volatile.Read(ref _attempts) == 4);
        foreach (var client in cluster.Clients)
        {
            var alert = await Eventually.ReadAsync(
                () => FindAlertAsync(client),
                found => found is not null
            );
            Assert.Equal(1, (int)alert!["count"]!);
            Assert.Contains("'charge' in 'a&b'", $"{alert["text"]}");
            Assert.Contains("&id=a%26b", $"{alert["link"]}");
        }

        if (succeeds)
        {
            _proceed.Release();
        }
        else
        {
            await workflows.TerminateAsync("shop/pay", "a&b");
        }

        await Eventually.HoldsAsync(async () => await FindAlertAsync(cluster.Clients[1]) is null);
        _proceed.Release();
    }

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public async Task Every_node_shows_a_failing_call_and_its_output_while_a_step_runs()
    {
        var shipped = new TaskCompletionSource();
        await using var cluster = await WebCluster.StartAsync(
            2,
            w =>
                w.AddFunction(
                        "bank/charge",
                        (FunctionContext call, CancellationToken ct) =>
                        {
                            call.AppendOutput($"{call.Attempt}");
                            return ChargeAsync(ct);
                        },
                        f => f.OnMessage().Retry(9, TimeSpan.FromMilliseconds(1))
                    )
                    .AddWorkflow(
                        "shop/pay",
                        (WorkflowContext flow, string _) =>
                            Task.WhenAll(
                                flow.Call("bank/charge"),
                                flow.Step("ship", ct => shipped.Task.WaitAsync(ct))
                            ),
                        f => f.Timeout(TimeSpan.FromMinutes(5))
                    )
        );
        var services = cluster.ServicesOf(1);
        var id = await services.GetRequiredService<IWorkflows>().StartAsync("shop/pay", "");

        _proceed.Release();
        foreach (var client in cluster.Clients)
        {
            var alert = await Eventually.ReadAsync(
                () => FindAlertAsync(client),
                found => found is not null
            );
            Assert.Contains($"'bank/charge' in '{id}'", $"{alert!["text"]}");
        }

        _proceed.Release();
        await Eventually.HoldsAsync(async () => await FindAlertAsync(cluster.Clients[1]) is null);
        shipped.SetResult();
        var items = services
            .GetRequiredService<IWorkOutputs>()
            .OfWorkflow("shop/pay", id)
            .FollowAsync();
        Assert.Equal(
            ["1", "", "2", "", "3", "", "4", "succeeded"],
            await items.Select(item => item.Text).ToListAsync()
        );
    }

    private static async Task<JsonNode?> FindAlertAsync(HttpClient client) =>
        JsonNode.Parse(await client.GetStringAsync("/_waverless/api/v1/overview"))!["attention"]!
            .AsArray()
            .SingleOrDefault(one => $"{one!["code"]}" == "workflow_step_failing");

    private async Task ChargeAsync(CancellationToken ct)
    {
        var attempt = Interlocked.Increment(ref _attempts);
        await _proceed.WaitAsync(ct);
        if (attempt <= 3)
        {
            throw new IOException("The bank is down.");
        }
    }
}
