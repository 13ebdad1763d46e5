using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Testing.Workflows;
using Waverless.Workflows;

namespace Waverless.Testing.Values;

/// <summary>New runs refuse the same values as other code, and earlier runs keep their rules.</summary>
public sealed class WorkflowValueTests
{
    [Theory]
    [InlineData(RunStart.Current, 6)]
    [InlineData(RunStart.Scoped, 0)]
    [InlineData(RunStart.Strict, 0)]
    public async Task The_start_of_a_run_decides_whether_it_refuses_outdated_and_private_members(
        RunStart start,
        int refusals
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/take", (string _) => { })
                .AddWorkflow(
                    "a/flow",
                    async (WorkflowContext flow, string _) =>
                        await CountRefusalsAsync(flow, new Price(1))
                        + await CountRefusalsAsync(flow, new Price(1) with { Net = 2 })
                        + await CountRefusalsAsync(flow, new Tally().Add()),
                    f => f.Writes("key")
                )
        );

        var id = await start.StartAsync(host.Services, "a/flow");

        var ended = await host.Services.GetRequiredService<IWorkflows>().WaitAsync("a/flow", id);
        Assert.Equal(refusals, ended!.Result!.Value.ReadJson<int>());
    }

    private static async Task<int> CountRefusalsAsync<T>(WorkflowContext flow, T value)
    {
        Func<Task>[] sends =
        [
            () => flow.Call("a/take", value),
            () => flow.Call("a/take", new[] { value }),
            () =>
            {
                flow.Write(new KvBatch().SetJson("key", value));
                return Task.CompletedTask;
            },
        ];
        var count = 0;
        foreach (var send in sends)
        {
            try
            {
                await send();
            }
            catch (NotSupportedException)
            {
                count++;
            }
        }

        return count;
    }

    private sealed record Price(decimal Net)
    {
        public decimal Gross { get; } = Net * 2;
    }

    private sealed class Tally
    {
        private int _count;

        public Tally Add()
        {
            _count++;
            return this;
        }
    }
}
