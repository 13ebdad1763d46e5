using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management.Replays;

/// <summary>Dry runs end and have no effects outside, whatever the function does.</summary>
public sealed class DryRunTests
{
    private const string Api = "/_waverless/api/v1/invocations";

    private int _reached;

    [Fact]
    [ExpectsLog(LogId.FunctionAbandoned)]
    public async Task An_endless_dry_run_times_out_without_writes()
    {
        await using var node = await StartAsync();
        var dry = await DryAsync(node, "app/wait", "endless");
        Assert.Equal("TimedOut", dry.GetProperty("outcome").GetString());
        Assert.Empty(dry.GetProperty("writes").EnumerateArray());
        Assert.Null(await Store(node).GetTextAsync("out_1"));
    }

    [Fact]
    public async Task Rejected_operations_have_no_effect_when_the_function_continues_the_dry_run()
    {
        await using var node = await StartAsync();
        var dry = await DryAsync(node, "app/try", "all");
        Assert.Equal("completed", dry.GetProperty("outcome").GetString());
        Assert.Equal("4", dry.GetProperty("output").GetProperty("text").GetString());
        Assert.Single(dry.GetProperty("messages").EnumerateArray().ToList());
        Assert.Null(await Store(node).GetTextAsync("out_1"));

        // Messages of the dry run would arrive before this one.
        using var body = new StringContent("none");
        using var after = await node.Client.PostAsync("/app/try?wait=cascade", body);
        Assert.True(after.IsSuccessStatusCode);
        Assert.Equal(0, _reached);
    }

    private async Task<WebNode> StartAsync() =>
        await WebNode.StartAsync(w =>
            w.AddFunction(
                    "app/wait",
                    async (FunctionContext context) =>
                    {
                        var how = await context.ReadTextAsync();
                        await context.SetTextAsync("out_1", how);
                        if (how == "endless")
                        {
                            await Task.Delay(Timeout.InfiniteTimeSpan, CancellationToken.None);
                        }

                        await context.DeleteAsync("out_1");
                    },
                    f =>
                        f.Post()
                            .Writes("out_{}")
                            .Deletes("out_{}")
                            .Timeout(TimeSpan.FromMilliseconds(300))
                )
                .AddFunction(
                    "app/try",
                    (Func<FunctionContext, Task<string>>)TryAllAsync,
                    f => f.Post().Writes("out_{}").Sends("app/told")
                )
                .AddFunction("app/told", () => _reached++, f => f.OnMessage().Rpc().OnSet("out_{}"))
        );

    private static async Task<string> TryAllAsync(FunctionContext context)
    {
        var what = await context.ReadTextAsync();
        if (what == "none")
        {
            return what;
        }

        var refused = 0;
        var effects = (Func<Task>[])
            [
                () => context.CallAsync(FunctionAddress.Parse("app/told")).AsTask(),
                () => context.LockAsync("out_1").AsTask(),
                () => context.OpenBlobWriteAsync("out_2").AsTask(),
                () => context.SetBlobAsync("out_3", new MemoryStream(new byte[10])).AsTask(),
            ];
        foreach (var effect in effects)
        {
            try
            {
                await effect();
            }
            catch (Exception)
            {
                refused++;
            }
        }

        await context.SetTextAsync("out_1", "x");
        await context.EnqueueTextAsync("app/told", "x");
        return $"{refused}";
    }

    private static IKvStore Store(WebNode node) =>
        node.Services.GetRequiredKeyedService<IKvStore>("app");

    /// <summary>
    /// Calls the function once, and then repeats the invocation as a dry run with another input.
    /// </summary>
    private static async Task<JsonElement> DryAsync(WebNode node, string function, string input)
    {
        using (var first = new StringContent("none"))
        using (var response = await node.Client.PostAsync($"/{function}", first))
        {
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }

        using var list = await node.Client.GetAsync($"{Api}?function={function}");
        var id = (await list.JsonAsync()).GetProperty("invocations")[0].GetProperty("id");
        using var body = new StringContent(input);
        using var dry = await node.Client.PostAsync(
            $"{Api}/{id.GetString()}/replay?dryRun=true",
            body
        );
        return await dry.JsonAsync();
    }
}
