using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Workflows;

namespace Waverless.Hosting;

public interface ILimited
{
    [Limit("d", Cost = 8), Limit("i", Cost = 6)]
    string Run();
}

[Limit("a"), Limit("b", Cost = 2)]
public abstract class LimitedBase : ILimited
{
    [Limit("c", Cost = 3), Limit("d")]
    public virtual string Run() => "base";
}

[Functions("limited"), Limit("b", Cost = 4), Limit("c")]
public sealed class LimitedFunctions : LimitedBase
{
    [RpcTrigger, Limit("d", Cost = 5)]
    public override string Run() => "derived";
}

public sealed class NamedLimitTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task Generator_and_reflection_find_the_same_limits()
    {
        await using var node = await TestNode.StartAsync(w =>
        {
            Array.ForEach(
                ["a", "b", "c", "d", "e", "i"],
                name => w.AddLimit(name, limit => limit.Concurrency(9))
            );
            w.UseMemory()
                .AddLimitedFunctions()
                .AddFunction("limited/contract", ((ILimited)new LimitedFunctions()).Run)
                .AddFunction("limited/reflected", new LimitedFunctions().Run);
            w.ConfigureApp("limited", app => app.Defaults(f => f.Limit("a", 7).Limit("e")));
        });

        Assert.All(
            node.Node.Catalog.Current.Apps["limited"].Manifest.Functions,
            function =>
                Assert.Equal(
                    "d5 c3 i6 b4 a1 e1",
                    string.Join(' ', function.LimitedBy.Select(use => $"{use.Name}{use.Cost}"))
                )
        );
    }

    [Fact]
    public async Task Mistakes_in_code_stop_the_start()
    {
        (Action<IWaverlessBuilder>, string)[] cases =
        [
            (w => w.AddFunction("app/f", [Limit("mial")] () => 1), "Did you mean 'mail'?"),
            (w => w.AddFunction("app/f", [Limit("mail", Cost = 3)] () => 1), "Lower the cost to 2"),
            (w => w.AddFunction("app/f", [Limit("mail", Cost = 0)] () => 1), "is 0; expected 1"),
            (w => w.AddFunction("app/f", [Limit("mail"), Limit("mail")] () => 1), "named twice"),
            (w => w.AddFunction("app/f", [Limit("shop:mail")] () => 1), "contains a character"),
            (
                w =>
                    w.AddWorkflow(
                        "app/f",
                        [Limit("mail")]
                        (WorkflowContext _, int _) => Task.CompletedTask
                    ),
                "StepOptions.Limits"
            ),
            (w => w.AddLimit("mail", limit => limit.Concurrency(1)), "added twice"),
            (w => w.AddLimit("x", _ => { }), "Set a rate"),
            (w => w.AddLimit("x", limit => limit.Rate(1, TimeSpan.Zero)), "The period is"),
            (w => w.AddLimit("x", limit => limit.PerKey(rate: -1)), "The rate per key is"),
            (w => w.AddLimit("x", limit => limit.Rate(1, Hour).Rate(2, Hour)), "set twice"),
        ];
        foreach (var (mistake, expected) in cases)
        {
            var failure = await Assert.ThrowsAnyAsync<Exception>(() =>
                TestNode.StartAsync(w => mistake(WithMail(w)))
            );
            Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("mail:Rat", "1", "Waverless:Limits:mail:Rat is not a setting")]
    [InlineData("mail:Period", "1", "such as 00:00:30")]
    [InlineData("mail:Rate", "0", "The rate is 0")]
    [InlineData("mail:CircuitBreaker:Failures", "3", "Pause is missing")]
    [InlineData("mail", "5", "without a setting")]
    public async Task Mistakes_in_the_configuration_stop_the_start(
        string key,
        string value,
        string expected
    )
    {
        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() =>
            TestNode.StartAsync(w => WithMail(w), TestNode.Settings(($"Limits:{key}", value)))
        );
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_configuration_replaces_single_values()
    {
        await using var node = new TestNode(
            w => WithMail(w),
            TestNode.Settings(("Limits:MAIL:Rate", "50"), ("Limits:sms:PerKey:Rate", "3"))
        );

        var limits = node
            .Services.GetRequiredService<IOptions<WaverlessOptions>>()
            .Value.Limits!.Resolve([]);

        Assert.Equal(new() { Rate = new(50, Hour), RatePerKey = new(2, Hour) }, limits["mail"]);
        Assert.Equal(new() { RatePerKey = new(3, TimeSpan.FromSeconds(1)) }, limits["sms"]);
    }

    [Fact]
    public async Task Uploaded_apps_have_private_limits_and_share_those_of_the_host()
    {
        const string Own = "named_limits: {own: {rate: 1, period: 1h}}\nlimited_by: [own, mail]";
        await using var node = await TestNode.StartAsync(w => WithMail(w));
        foreach (var app in "one two three".Split(' '))
        {
            await DeployAsync(node, app, Own);
        }

        Assert.Null(await ErrorAsync("one"));
        Assert.Contains("'one:own'", await ErrorAsync("one"), StringComparison.Ordinal);
        Assert.Null(await ErrorAsync("two"));
        Assert.Contains("'mail'", await ErrorAsync("three"), StringComparison.Ordinal);

        async Task<string?> ErrorAsync(string app) =>
            (await node.Invoker.InvokeAsync(new InvocationRequest($"{app}/fn2", default))).Error;
    }

    [Theory]
    [InlineData("named_limits: {mail: {rate: 999}}", "The host already declares")]
    [InlineData("limited_by: ['other:own']", "contains a character")]
    [InlineData("limited_by: [sms]", "Add it to 'named_limits'")]
    [InlineData("limited_by: {mail: 3}", "Lower the cost to 2")]
    [InlineData("limited_by: [mail, mail]", "named twice")]
    [InlineData("named_limits: {own: {rate: 0}}", "from 1 to")]
    [InlineData("named_limits: {own: {period: 1s}}", "without a rate")]
    [InlineData("named_limits: {own: }", "has no values")]
    [InlineData("named_limits: {own: {circuit_breaker: {failures: 1}}}", "is incomplete")]
    public async Task Mistakes_in_a_manifest_stop_the_deployment(string settings, string expected)
    {
        await using var node = await TestNode.StartAsync(w => WithMail(w));
        var failure = await Assert.ThrowsAnyAsync<AppRejectedException>(() =>
            DeployAsync(node, "one", settings)
        );
        Assert.Contains(expected, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_step_that_waits_for_a_limit_continues_after_a_restart(int hoursLater)
    {
        using var folder = new TempFolder();
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        string id;
        await using (var node = await StartAsync(rate: 1))
        {
            var workflows = node.Node.Workflows;
            id = await workflows.StartAsync("app/flow", 0);
            await Eventually.HoldsAsync(async () =>
                (await workflows.FindAsync("app/flow", id))!.WaitsFor.Any(wait =>
                    wait.Contains("held back", StringComparison.Ordinal)
                )
            );
            await node.Host.StopAsync();
        }

        time.Advance(hoursLater * Hour);
        await using var restarted = await StartAsync(rate: 9);
        await Eventually.HoldsAsync(async () =>
            (await restarted.Node.Workflows.FindAsync("app/flow", id))!.State
            == WorkflowState.Succeeded
        );

        Task<TestNode> StartAsync(int rate) =>
            TestNode.StartAsync(w =>
            {
                w.Services.AddSingleton<TimeProvider>(time);
                w.Configure(options => options.DataFolder = folder.Path)
                    .AddLimit("api", limit => limit.Rate(rate, Hour / 2));
                w.AddWorkflow(
                    "app/flow",
                    async (WorkflowContext flow, int _) =>
                    {
                        var options = new StepOptions { Limits = [new LimitUse("api")] };
                        await flow.Step("first", () => Task.CompletedTask, options);
                        await flow.Step("second", () => Task.CompletedTask, options);
                    }
                );
            });
    }

    private static IWaverlessBuilder WithMail(IWaverlessBuilder waverless) =>
        waverless.UseMemory().AddLimit("mail", limit => limit.PerKey(rate: 2).Rate(9, Hour));

    private static async Task DeployAsync(TestNode node, string app, string settings)
    {
        using var folder = new TempFolder();
        TestPackages.WriteHello(folder.Path, "1");
        await File.AppendAllTextAsync(folder["app.yaml"], settings);
        await node
            .Services.GetRequiredService<IApps>()
            .DeployAsync(app, AppSource.FromFolder(folder.Path));
    }
}
