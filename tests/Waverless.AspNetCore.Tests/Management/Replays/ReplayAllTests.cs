using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management.Replays;

/// <summary>Replays of all invocations that match a filter.</summary>
public sealed class ReplayAllTests
{
    private const string Api = "/_waverless/api/v1/";

    [Fact]
    public async Task A_bulk_replay_finishes_although_new_matching_invocations_keep_arriving()
    {
        await using var node = await StartAsync();
        for (var i = 0; i < 5; i++)
        {
            await node.Client.GetStringAsync("/app/hello");
        }

        using var over = new CancellationTokenSource();
        var others = Task.Run(async () =>
        {
            while (!over.IsCancellationRequested)
            {
                await node.Client.GetStringAsync("/app/hello");
            }
        });
        using var response = await node.Client.PostAsync(
            Api + "invocations/replay?function=app/hello",
            null
        );
        await over.CancelAsync();
        await others;
        var all = await response.JsonAsync();
        Assert.InRange(all.GetProperty("replayed").GetInt32(), 5, 1_000);
        Assert.Equal(0, all.GetProperty("failed").GetInt32());
    }

    [Fact]
    public async Task A_bulk_replay_above_its_limit_returns_a_continuation_token()
    {
        await using var node = await StartAsync();
        for (var i = 0; i < 5; i++)
        {
            await node.Client.GetStringAsync("/app/hello");
        }

        var path = Api + "invocations/replay?function=app/hello&limit=3";
        using var first = await node.Client.PostAsync(path, null);
        var told = await first.JsonAsync();
        Assert.Equal(3, told.GetProperty("replayed").GetInt32());
        var next = told.GetProperty("next").GetString();
        using var rest = await node.Client.PostAsync($"{path}&after={next}", null);
        told = await rest.JsonAsync();
        Assert.Equal(2, told.GetProperty("replayed").GetInt32());
        Assert.False(told.TryGetProperty("next", out _));
    }

    /// <summary>
    /// An empty filter is rejected, because a script may pass an empty variable by mistake.
    /// </summary>
    [Theory]
    [InlineData("invocations/replay?app=")]
    [InlineData("invocations/replay?limit=5&after=")]
    [InlineData("dead-letters/replay?app=&function=")]
    [InlineData("dead-letters/drop?key=")]
    [InlineData("dead-letters/drop?limit=1")]
    [InlineData("dead-letters/drop?app=app&limit=1")]
    [InlineData("dead-letters/drop?node=1")]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter, LogId.FunctionThrew)]
    public async Task An_empty_filter_counts_as_missing_and_returns_400(string path)
    {
        await using var node = await StartAsync();
        using (await node.Client.GetAsync("/app/fail?wait=cascade")) { }

        Assert.Equal(1, await LettersAsync(node));
        using var response = await node.Client.PostAsync(Api + path, null);
        await response.ProblemAsync(400, "bad_request");
        Assert.Equal(1, await LettersAsync(node));
    }

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(w =>
            w.AddFunction("app/hello", () => "hello", f => f.Get())
                .AddFunction(
                    "app/fail",
                    (FunctionContext context) => context.SetTextAsync("bad_1", "x").AsTask(),
                    f => f.Get().Writes("bad_{}")
                )
                .AddFunction("app/break", Break, f => f.OnSet("bad_{}").Retry(attempts: 1))
        );

    private static string Break() => throw new InvalidOperationException("always");

    private static async Task<int> LettersAsync(WebNode node)
    {
        using var response = await node.Client.GetAsync(Api + "dead-letters");
        return (await response.JsonAsync()).GetProperty("deadLetters").GetArrayLength();
    }
}
