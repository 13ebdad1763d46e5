using Waverless.Cli.Hosts;
using Waverless.Experiments.Profiles;

namespace Waverless.Cli.Bench;

public sealed class ProfileTests(ToolNode node) : IClassFixture<ToolNode>
{
    private const string Calls = """
        "calls": [
          {"call": "fn2/fn2", "share": 3}, // most users
          {"call": "shop/greet", "payload": "Ada", "think": "20ms"}
        ]
        """;

    [FullRunFact]
    public async Task Users_make_calls_according_to_their_shares()
    {
        var response = await RunAsync(
            $$"""{"stages": [{"users": 8, "for": "1s"}], "think": "10ms-30ms", {{Calls}}}"""
        );

        var runs = response.Ends(ExitCode.Ok).Json.GetProperty("runs");
        var requests = runs.EnumerateArray()
            .ToDictionary(
                run => run.GetProperty("name").GetString()!,
                run => run.GetProperty("requests").GetInt64()
            );
        Assert.InRange(requests["users: shop/greet"], 1, requests["users: fn2/fn2"]);
        Assert.All(
            runs.EnumerateArray(),
            run => Assert.Equal(0, run.GetProperty("errors").GetInt64())
        );
    }

    [Fact]
    public void The_number_of_users_changes_evenly_within_a_stage()
    {
        var plan = new LoadPlan(
            [new(10, TimeSpan.FromSeconds(10)), new(4, TimeSpan.FromSeconds(2))],
            []
        );

        Assert.Equal(0, plan.UsersAt(TimeSpan.Zero));
        Assert.Equal(5, plan.UsersAt(TimeSpan.FromSeconds(5)));
        Assert.Equal(7, plan.UsersAt(TimeSpan.FromSeconds(11)));
        Assert.Equal(0, plan.UsersAt(TimeSpan.FromSeconds(12)));
    }

    [Theory]
    [InlineData("""{"stages": [{"users": 1, "for": "1s"}], "calls": []}""")]
    [InlineData("""{"stages": [{"users": 1, "for": "soon"}], CALLS}""")]
    [InlineData("""{"stages": [{"users": 0, "for": "1s"}], CALLS}""")]
    [InlineData("""{"stages": [{"users": 1, "for": "1s"}], "think": "3s-1s", CALLS}""")]
    [InlineData("""{"stages": [{"users": 1, "for": "1s"}], "pause": "1s", CALLS}""")]
    [InlineData("""{"stages": [""")]
    public async Task Invalid_profiles_are_rejected_before_any_load(string profile)
    {
        var response = await RunAsync(profile.Replace("CALLS", Calls, StringComparison.Ordinal));
        Assert.Contains(
            "users.json",
            response.Ends(ExitCode.Usage).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Bench_requires_either_a_profile_or_a_target()
    {
        (await node.Tool.RunAsync("bench", "fn2/fn2", "--profile", "users.json")).Ends(
            ExitCode.Usage
        );
        (await node.Tool.RunAsync("bench")).Ends(ExitCode.Usage);
    }

    private async Task<ToolResult> RunAsync(string profile)
    {
        await File.WriteAllTextAsync(
            Path.Combine(node.Tool.Folder, "users.json"),
            profile,
            TestContext.Current.CancellationToken
        );
        return await node.Tool.RunAsync("bench", "--profile", "users.json", "--json");
    }
}
