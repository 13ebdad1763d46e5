using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Guides;

[Functions("joins")]
public static class Joins
{
    [AllKeysTrigger("paid_{id}", "packed_{id}"), Writes("shipped_{id}")]
    public static async Task Ship(int id, FunctionContext context) =>
        await context.SetTextAsync($"shipped_{id}", "yes");

    [AllKeysTrigger("count_{job}_{n}", CountKey = "parts_{job}"), Writes("total_{job}")]
    public static async Task AddUp(string job, FunctionContext context)
    {
        var total = 0;
        for (var n = await context.GetJsonAsync<int>($"parts_{job}") - 1; n >= 0; n--)
        {
            total += await context.GetJsonAsync<int>($"count_{job}_{n}");
        }

        await context.SetJsonAsync($"total_{job}", total);
    }

    [Function, Writes("line_{}_{}", "parts_{}")]
    public static async Task Split(string text, FunctionContext context)
    {
        var lines = text.Split('|', StringSplitOptions.RemoveEmptyEntries);
        foreach (var (n, line) in lines.Index())
        {
            await context.SetTextAsync($"line_a_{n}", line);
        }

        await context.SetJsonAsync("parts_a", lines.Length);
    }

    [KvTrigger("line_{job}_{n}"), Writes("count_{}_{}")]
    public static async Task Count(string job, int n, FunctionContext context)
    {
        var line = await context.GetTextAsync($"line_{job}_{n}");
        await context.SetJsonAsync($"count_{job}_{n}", line!.Split(' ').Length);
    }

    [AllKeysTrigger("vote_{id}_{user}", Count = 2), Writes("approved_{}")]
    public static async Task Approve(int id, FunctionContext context) =>
        await context.SetTextAsync($"approved_{id}", "yes");
}

/// <summary>The code for sets of keys in docs/guides/flow-control.md.</summary>
public sealed class KeySetsGuide
{
    [Theory]
    [InlineData("packed_7", "paid_8", "paid_7", "shipped_7")]
    [InlineData("vote_7_ann", "vote_7_ann", "vote_7_bob", "approved_7")]
    public async Task Only_the_last_key_of_a_set_starts_the_function(
        string first,
        string other,
        string last,
        string result
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddJoins()
        );
        var store = host.Store("joins");
        await store.SetTextAsync(first, "");
        await store.SetTextAsync(other, "");
        await host.RunUntilIdleAsync();
        Assert.Empty(host.Invocations);

        await store.SetTextAsync(last, "");
        await store.SetTextAsync(last, "again");
        await host.RunUntilIdleAsync();

        Assert.Single(host.Invocations);
        Assert.Equal("yes", await store.GetTextAsync(result));
    }

    [Theory]
    [InlineData("one two|three|four five six", "6", 5)]
    [InlineData("|", "0", 2)]
    public async Task The_cascade_of_a_word_count_includes_the_total(
        string text,
        string total,
        int invocations
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddJoins()
        );

        var result = await host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(
                new InvocationRequest("joins/split", Payload.FromText(text))
                {
                    WaitForCascade = true,
                }
            );

        Assert.Equal(total, await host.Store("joins").GetTextAsync("total_a"));
        Assert.Equal(invocations, result.Cascade?.Invocations);
    }
}
