using System.Text;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Timers;

/// <summary>A timer waits while the node cannot read its zone, its expression or its record.</summary>
public sealed class UnreadableTimerTests
{
    private const string Cron = "*/10 * * * * *";
    private const string Mars = "Mars/Olympus";

    private static readonly PartitionId Home = new("app", 0);
    private static readonly byte[] Key = TimerKeys.TimerOf("t", isDeclared: false);

    private readonly TimerStory _story = new();

    private Sim Sim => _story.Sim;

    [Theory]
    [InlineData(Cron, Mars, MisfirePolicy.All, false)]
    [InlineData(Cron, Mars, MisfirePolicy.Last, true)]
    [InlineData("H * * * *", "UTC", MisfirePolicy.All, true)]
    [ExpectsLog(LogId.TimerBroken)]
    public void A_timer_waits_and_then_fires_by_its_policy(
        string cron,
        string zone,
        MisfirePolicy policy,
        bool restarts
    ) =>
        Sim.Run(async () =>
        {
            var node = await Sim.BootAsync();
            var when = FunctionTimer.ByUncheckedCron(cron, zone) with { Misfire = policy };
            await node.Node.Timers("app").SetAsync(new("t", "tick", when));
            await node.Node.Timers("app").SetAsync(_story.Once(1_000, "other"));
            await Sim.DelayAsync(5_000);
            var commits = node.Engine.Commits;
            await Sim.DelayAsync(26_000);

            Assert.Equal(commits, node.Engine.Commits);
            Assert.Equal(when, Assert.Single(await node.Node.Timers("app").ListAsync()).Timer.When);
            AssertWaits(node, "t");

            var stored = TimerRecord.Decode(await ReadAsync(node))!;
            await WriteAsync(
                node,
                (stored with { When = when with { Cron = Cron, Zone = "UTC" } }).Encode()
            );
            node = restarts ? await RestartAsync(node) : node;
            await Sim.DelayAsync(7_000);

            Assert.Equal(
                policy == MisfirePolicy.All ? [1_000, 10_000, 20_000, 30_000] : [1_000, 30_000],
                _story.RanMs
            );
            Assert.Empty(node.Node.Health.Failing);
        });

    [Fact]
    [ExpectsLog(LogId.TimerBroken)]
    public void Health_reports_timers_before_they_are_due_and_until_all_are_replaced_or_deleted() =>
        Sim.Run(async () =>
        {
            var node = await Sim.BootAsync();
            var when = FunctionTimer.ByUncheckedCron(Cron, Mars);
            var nextMs = _story.Began.AddDays(1).ToUnixTimeMilliseconds();
            await WriteAsync(
                node,
                new TimerRecord
                {
                    Function = "tick",
                    When = when,
                    NextMs = nextMs,
                }.Encode()
            );
            node = await RestartAsync(node);
            AssertWaits(node, "t");

            var timers = node.Node.Timers("app");
            await timers.SetAsync(new("u", "tick", when));
            await timers.DeleteAsync("t");
            await Sim.DelayAsync(6_000);
            AssertWaits(node, "u");

            await timers.SetAsync(_story.Once(9_000, "u"));
            await Sim.DelayAsync(6_000);
            Assert.Empty(node.Node.Health.Failing);
            Assert.Equal([9_000], _story.RanMs);
        });

    [Fact]
    [ExpectsLog(LogId.TimerBroken)]
    public void A_record_of_a_later_version_fires_after_the_update() =>
        Sim.Run(async () =>
        {
            var node = await Sim.BootAsync();
            await node.Node.Timers("app").SetAsync(_story.Once(1_000));
            var record = await ReadAsync(node);
            await WriteAsync(node, [99, .. record]);
            await Sim.DelayAsync(2_000);
            node = await RestartAsync(node);
            AssertWaits(node, "t");

            await WriteAsync(node, record);
            await RestartAsync(node);

            Assert.Equal([1_000], _story.RanMs);
        });

    [Theory]
    [InlineData(Cron, Mars)]
    [InlineData("H * * * *", "UTC")]
    public void Only_a_stored_manifest_keeps_an_unknown_schedule(string cron, string zone)
    {
        var yaml = Encoding.UTF8.GetBytes($"a: {{f: {{timer: {{cron: '{cron}', zone: {zone}}}}}}}");

        var stored = ManifestReader.Parse(yaml, "a", new ErrorList("app.yaml") { IsStored = true });

        Assert.Equal(new FunctionTimer { Cron = cron, Zone = zone }, stored[0].Functions[0].Timer);
        Assert.Throws<ManifestException>(() =>
            ManifestReader.Parse(yaml, "a", new ErrorList("app.yaml") { AcceptsIneffective = true })
        );
    }

    private static void AssertWaits(SimNode node, string timer) =>
        Assert.Contains(
            $"Timer '{timer}' waits",
            Assert.Single(node.Node.Health.Failing).Text,
            StringComparison.Ordinal
        );

    private static async Task<byte[]> ReadAsync(SimNode node) =>
        (await new RecordReader(node.Engine, Home).ReadRecordAsync(Key, default))!.Value.ToArray();

    /// <summary>Changes what the node can read without setting the timer's alarm.</summary>
    private static async Task WriteAsync(SimNode node, byte[] record)
    {
        var commit = new Commit();
        commit.Put(Key, record, KeyArea.System);
        Assert.True((await node.Engine.CommitAsync(Home, commit, default)).IsCommitted);
    }

    private async Task<SimNode> RestartAsync(SimNode node)
    {
        await node.Node.StopAsync(CancellationToken.None);
        node = await Sim.BootAsync();
        await Sim.DelayAsync(500);
        return node;
    }
}
