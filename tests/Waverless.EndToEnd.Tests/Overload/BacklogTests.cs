using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.EndToEnd.Hosts;
using Waverless.Hosting;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Overload;

/// <summary>An app with too many waiting events.</summary>
public sealed class BacklogTests
{
    private const int BacklogMax = 8;

    [Fact]
    public async Task At_the_backlog_limit_new_calls_are_rejected_and_queued_events_still_run()
    {
        var gate = new TaskCompletionSource();
        var ended = new CountdownEvent(1);
        await using var node = await LiveNode.StartAsync(w => Pile(w, gate.Task, ended));
        var taken = await PushUntilRefusedAsync(node, ended);
        Assert.InRange(taken, BacklogMax, 4 * BacklogMax);

        // The backlog of one app does not affect others.
        await node.AssertAliveAsync();
        gate.SetResult();
        ended.Signal();
        ended.Wait(TestContext.Current.CancellationToken);

        Assert.Empty(node.Log.Of(LogLevel.Error));
        ended.Reset(int.MaxValue);
        await node.UntilAsync(200, "pile/push", "again");
    }

    private static void Pile(IWaverlessBuilder waverless, Task gate, CountdownEvent ended) =>
        waverless
            .Configure(options => options.BacklogMax = BacklogMax)
            .AddFunction(
                "pile/push",
                async (FunctionContext context) =>
                    await context.SetAsync($"in_{await context.ReadTextAsync()}", "x"u8),
                f => f.Post().Writes("in_{}")
            )
            .AddFunction(
                "pile/pull",
                async (string key, FunctionContext context) =>
                {
                    await gate;
                    await context.SetAsync("out_" + key[3..], "x"u8);
                },
                f => f.OnSet("in_{}").Writes("out_{}")
            )
            .AddFunction("pile/last", () => ended.Signal(), f => f.OnSet("out_{}"));

    private static async Task<int> PushUntilRefusedAsync(LiveNode node, CountdownEvent ended)
    {
        for (var pushed = 0; ; pushed++)
        {
            ended.AddCount();
            using var response = await node.CallAsync("pile/push", $"{pushed}");
            if (response.IsSuccessStatusCode)
            {
                continue;
            }

            await response.AssertProblemAsync(503, "overloaded", "pile");
            Assert.NotNull(response.Headers.RetryAfter);
            ended.Signal();
            return pushed;
        }
    }
}
