using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Nodes;

namespace Waverless.AspNetCore.Management;

/// <summary>The flow rules of a single node, with their routes and metrics.</summary>
public sealed class FlowRoutesTests : IDisposable
{
    private const string Root = "/_waverless/api/v1/";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("waverless-rules-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Ambiguous_and_invalid_changes_are_refused()
    {
        await using var node = await WebNode.StartAsync(AddShop);
        string[] paths =
        [
            "pause",
            "pause?app=shop&key=",
            "pause?app=shop&kye=a",
            "pause?key=a&key=b",
            "pause?function=send&key=a",
            "pause?function=shop/",
            "pause?app=shop&node=1",
            "set-key?key=a",
            "set-key?key=a&weight=1,5",
            "set-limit?name=mail",
            "set-limit?name=mail&rate=5",
        ];
        foreach (var path in paths)
        {
            using var response = await node.Client.PostAsync(Root + "flow/" + path, null);
            await response.ProblemAsync(400, "bad_request");
        }

        Assert.Empty(await FlowOf(node).ListRulesAsync());
    }

    [Fact]
    public async Task A_pause_shows_in_jobs_timers_metrics_and_the_audit_log_and_the_node_stays_healthy()
    {
        await using var node = await WebNode.StartAsync(AddShop);
        await PostAsync(node, "pause?app=shop");
        var job = "";
        for (var key = 0; key < 25; key++)
        {
            job = await node
                .Services.GetRequiredService<IJobs>()
                .EnqueueTextAsync("shop/send", "secret", new() { FairnessKey = $"k{key}" });
        }

        Assert.Contains(
            "\"reason\":\"paused\"",
            await node.Client.GetStringAsync($"{Root}jobs/{job}")
        );
        Assert.Contains("\"paused\":true", await node.Client.GetStringAsync(Root + "timers"));
        Assert.DoesNotContain(
            "secret",
            await node.Client.GetStringAsync(Root + "flow/waiting?function=shop/send")
        );
        await Eventually.HoldsAsync(async () =>
            (await node.Client.GetStringAsync(Root + "audit")).Contains(
                "flow/pause?app=shop",
                StringComparison.Ordinal
            )
        );
        Assert.Contains("Healthy", await node.Client.GetStringAsync("/health/ready"));
        var metrics = await node.Client.GetStringAsync("/metrics");
        Assert.Matches(@"waverless_queue_waiting\{.*""send"".*\} 25\b", metrics);
        Assert.Matches(@"waverless_queue_held\{.*""send"".*\} 1\b", metrics);
        Assert.Equal(20, metrics.AsSpan().Count("waverless_queue_key_waiting{"));
    }

    [Fact]
    public async Task Rules_survive_a_restart_that_renames_the_function_and_declares_other_values()
    {
        void InFolder(WaverlessOptions options) => options.DataFolder = _folder.FullName;
        string job;
        await using (
            var first = await WebNode.StartAsync(waverless =>
                AddShop(waverless.Configure(InFolder))
            )
        )
        {
            await PostAsync(first, "pause?function=shop/send");
            await PostAsync(first, "set-key?function=shop/send&key=a&weight=2.5");
            await PostAsync(first, "set-key?key=a&weight=7&backlogMax=9");
            await PostAsync(first, "set-limit?name=mail&rate=5/1m&circuitBreaker=3/10s");
            job = await first
                .Services.GetRequiredService<IJobs>()
                .EnqueueTextAsync("shop/send", "x");
        }

        await using var node = await WebNode.StartAsync(
            waverless =>
                waverless
                    .Configure(InFolder)
                    .AddLimit("mail", limit => limit.Concurrency(1))
                    .AddFunction(
                        "shop/post",
                        (string text) => text,
                        f => f.OnMessage().FormerNames("send")
                    ),
            build: builder => builder.Configuration["Waverless:FairnessWeights:b_c"] = "4"
        );
        var (flow, rules, post) = (
            FlowOf(node),
            RulesOf(node),
            new FunctionAddress("shop", "post")
        );
        Assert.Equal(
            (2.5, 9, 4),
            (rules.WeightOf(post, "a"), rules.BacklogMaxOf(post, "a"), rules.WeightOf(post, "b_c"))
        );
        Assert.Equal(
            new()
            {
                Concurrency = 8,
                Rate = new(5, TimeSpan.FromMinutes(1)),
                CircuitBreaker = new(3, TimeSpan.FromSeconds(10)),
            },
            (await flow.ListLimitsAsync())[0].Settings
        );
        Assert.Equal(
            job,
            Assert.Single((await flow.ListWaitingAsync(new("shop/post"))).Events).JobId
        );
        Assert.Contains("Paused (1)", await node.Client.GetStringAsync(Root + "logs"));

        await PostAsync(node, "resume?function=shop/post");
        var jobs = node.Services.GetRequiredService<IJobs>();
        await Eventually.HoldsAsync(async () =>
            await jobs.FindAsync(job) is { State: JobState.Succeeded }
        );
    }

    [Fact]
    public async Task The_rules_of_an_app_are_kept_and_deleted_with_its_data()
    {
        await using var node = await WebNode.StartAsync(waverless =>
            waverless.Services.AddSingleton<Runtime.IFunctionRuntime, FakeJarRuntime>()
        );
        using var form = Zip.Form(("app", Zip.App("x")));
        using var uploaded = await node.Client.PostAsync("/appmgmt/upload_app", form);
        await PostAsync(node, "pause?app=app");
        var apps = node.Services.GetRequiredService<IApps>();

        await apps.RemoveAsync("app", AppDataPolicy.Keep);
        Assert.Single(await FlowOf(node).ListRulesAsync());
        await apps.RemoveAsync("app", AppDataPolicy.Delete);
        Assert.Empty(await FlowOf(node).ListRulesAsync());
    }

    [Fact]
    public async Task A_new_rule_is_refused_at_the_limit_and_existing_rules_can_be_changed()
    {
        await using var node = await WebNode.StartAsync(AddShop);
        var scopes = Enumerable
            .Range(0, FlowRules.RulesMax)
            .Select(key => new RuleScope(null, null, $"{key}"));
        foreach (var page in scopes.GroupBy(RulePage.NumberOf))
        {
            RulesOf(node)
                .Apply(
                    new(page.Key)
                    {
                        Version = 1,
                        Rules = page.ToDictionary(scope => scope, _ => new Rule(false, 2, null)),
                    }
                );
        }

        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            FlowOf(node).PauseAsync(FlowTarget.ForKey("new")).AsTask()
        );
        await PostAsync(node, "pause?key=1");
        await PostAsync(node, "set-key?key=2&weight=none");
        await PostAsync(node, "pause?key=new");
    }

    [Fact]
    public async Task A_sensitive_partition_key_is_not_shown()
    {
        await using var node = await WebNode.StartAsync(waverless =>
            waverless.AddFunction(
                "desk/note",
                (string tenant) => "",
                f => f.OnMessage().PartitionBy("tenant").Sensitive("tenant")
            )
        );
        await PostAsync(node, "pause?app=desk");
        await node.Services.GetRequiredService<IJobs>().EnqueueTextAsync("desk/note", "secret");

        Assert.Empty(Assert.Single(await FlowOf(node).ListQueuesAsync()).Keys);
        Assert.Equal("***", (await FlowOf(node).ListWaitingAsync(new("desk/note"))).Events[0].Key);
        Assert.DoesNotContain("secret", await node.Client.GetStringAsync("/metrics"));
    }

    private static IFlowControl FlowOf(WebNode node) =>
        node.Services.GetRequiredService<IFlowControl>();

    private static FlowRules RulesOf(WebNode node) =>
        node.Services.GetRequiredService<Node>().RuleStore.Rules;

    private static async Task PostAsync(WebNode node, string path)
    {
        using var response = await node.Client.PostAsync(Root + "flow/" + path, null);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private static void AddShop(IWaverlessBuilder waverless) =>
        waverless
            .AddLimit("mail", limit => limit.Concurrency(8))
            .AddFunction("shop/send", (string text) => text, f => f.OnMessage())
            .AddFunction("shop/tidy", () => "", f => f.Timer("1h"));
}
