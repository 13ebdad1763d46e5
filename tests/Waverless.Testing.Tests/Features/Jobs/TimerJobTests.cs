using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Jobs.Methods;
using Waverless.Kv;
using Waverless.Tenancy;
using Waverless.Timers;

namespace Waverless.Testing.JobMethods;

public sealed class TimerJobTests : JobHost
{
    private static readonly FunctionTimer EachMinute = FunctionTimer.Every(TimeSpan.FromMinutes(1));

    public static MatrixTheoryData<string, bool> Endings =>
        new(["none", "delete", "replace", "group"], [false, true]);

    [Fact]
    public async Task Each_occurrence_is_a_job_and_the_timer_keeps_the_id_of_the_last()
    {
        await Timers.SetAsync(ScannerJobs.ScanAsync(7, force: true).ToTimer("scan", EachMinute));
        Assert.Null(await Timers.GetLastJobAsync("scan"));

        await Host.AdvanceAsync(TimeSpan.FromMinutes(2));

        var jobs = (await Jobs.ListAsync()).Jobs;
        Assert.Equal(["scan 7 True", "scan 7 True"], Runs);
        Assert.Equal([JobState.Succeeded, JobState.Succeeded], jobs.Select(one => one.State));

        Assert.Equal(new(jobs[0].Id, jobs[0].CreatedAt), await Timers.GetLastJobAsync("scan"));
    }

    [Fact]
    public async Task The_last_run_outlasts_its_status_and_a_change_of_the_schedule()
    {
        var call = ScannerJobs.ScanAsync(7);
        await Timers.SetAsync(call.ToTimer("scan", EachMinute));
        await Host.AdvanceAsync(TimeSpan.FromMinutes(1));
        var last = await Timers.GetLastJobAsync("scan");

        await Timers.SetAsync(call.ToTimer("scan", FunctionTimer.Every(TimeSpan.FromDays(30))));
        await Host.AdvanceAsync(TimeSpan.FromDays(8));

        Assert.Null(await Jobs.FindAsync(last!.Id));
        Assert.Equal(last, await Timers.GetLastJobAsync("scan"));
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 5)]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed)]
    public async Task A_timer_waits_for_its_job_unless_its_runs_may_overlap(
        bool mayOverlap,
        int count
    )
    {
        Runs.Failures = 1;

        var when = EachMinute with { MayOverlap = mayOverlap };
        await Timers.SetAsync(ScannerJobs.Flaky("run").ToTimer("flaky", when));

        await Host.AdvanceAsync(TimeSpan.FromMinutes(5));

        var jobs = (await Jobs.ListAsync()).Jobs;
        Assert.Equal(count, jobs.Count);
        Assert.Equal(JobState.Retrying, jobs[^1].State);

        // The timer continues as soon as its job has ended.
        await Jobs.CancelAsync(jobs[^1].Id);
        await Host.RunUntilIdleAsync();
        Assert.Equal(Math.Max(2, count), Runs.Count);
    }

    [Theory, MemberData(nameof(Endings))]
    public async Task A_slow_job_has_one_waiting_occurrence_which_ends_with_its_timer(
        string ending,
        bool isKeyed
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.Services.AddSingleton(Runs);
            _ = isKeyed ? waverless.AddShopCleaner() : waverless.AddSlowCleaner();
        });
        var timers = host.Services.GetRequiredService<ITimers>();
        var jobs = host.Services.GetRequiredService<IJobs>();
        var call = isKeyed ? ShopCleanerJobs.Clean("acme") : SlowCleanerJobs.Clean();
        var timer = call.ToTimer("clean", EachMinute with { MayOverlap = true });
        await timers.SetGroupAsync("all", [timer]);
        await host.AdvanceAsync(TimeSpan.FromMinutes(25));
        Assert.Equal(
            [JobState.Waiting, JobState.Running, JobState.Succeeded, JobState.Succeeded],
            (await jobs.ListAsync()).Jobs.Select(one => one.State)
        );

        await (
            ending switch
            {
                "delete" => timers.DeleteAsync("clean").AsTask(),
                "replace" => timers
                    .SetAsync(call.ToTimer("clean", FunctionTimer.Every(TimeSpan.FromDays(1))))
                    .AsTask(),
                "group" => timers.SetGroupAsync("all", []).AsTask(),
                _ => (Task)timers.SetAsync(timer).AsTask(),
            }
        );
        await host.AdvanceAsync(TimeSpan.FromSeconds(1));

        var states = (await jobs.ListAsync()).Jobs.Select(one => one.State);
        var last = ending == "none" ? JobState.Waiting : JobState.Cancelled;
        Assert.Equal([last, JobState.Running], states.Take(2));
        await host.AdvanceAsync(TimeSpan.FromMinutes(10));
        Assert.Equal(ending == "none" ? 4 : 3, Runs.Count);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed)]
    public async Task A_job_that_has_started_keeps_its_retries_after_the_deletion_of_its_timer()
    {
        Runs.Failures = 1;
        await Timers.SetAsync(ScannerJobs.Flaky("run").ToTimer("flaky", EachMinute));
        await Host.AdvanceAsync(TimeSpan.FromMinutes(2));
        var started = (await Timers.GetLastJobAsync("flaky"))!;

        await Timers.DeleteAsync("flaky");
        await Host.AdvanceAsync(TimeSpan.FromHours(2));

        Assert.Equal(JobState.Succeeded, (await FindAsync(started.Id)).State);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.EventWaitsForCode)]
    public async Task A_corrected_timer_cancels_its_job_that_waits_for_code(bool isKeyed)
    {
        var timers = isKeyed ? Host.Services.GetRequiredKeyedService<ITimers>("library") : Timers;
        var corrected = isKeyed
            ? ShelfJobs.Sort(12).ToTimer("t", EachMinute)
            : ScannerJobs.ScanAsync(7).ToTimer("t", EachMinute);
        var payload = Encoding.UTF8.GetString(corrected.Payload.Span)[..^1] + ",\"dryRun\":true}";
        await timers.SetAsync(
            new NamedTimer("t", corrected.Function, EachMinute)
            {
                Payload = Encoding.UTF8.GetBytes(payload),
            }
        );
        await Assert.ThrowsAsync<FailedEventsException>(() =>
            Host.AdvanceAsync(EachMinute.Interval!.Value)
        );
        var waiting = (await timers.GetLastJobAsync("t"))!;
        Assert.Equal(JobState.Retrying, (await FindAsync(waiting.Id)).State);

        await timers.SetAsync(corrected);
        await Host.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(JobState.Cancelled, (await FindAsync(waiting.Id)).State);
        Assert.Equal(2, Runs.Count);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_timer_continues_after_its_job_has_failed_for_good()
    {
        Runs.Failures = 1_000;
        var daily = FunctionTimer.Every(TimeSpan.FromDays(1));
        await Timers.SetAsync(ScannerJobs.Flaky("run").ToTimer("flaky", daily));
        await Host.Flow.PauseAsync(Waverless.Flow.FlowTarget.ForFunction("jobs/cleaner.sweep"));
        await Assert.ThrowsAsync<FailedEventsException>(() =>
            Host.AdvanceAsync(TimeSpan.FromHours(30))
        );

        Runs.Failures = 0;
        await Host.AdvanceAsync(TimeSpan.FromDays(1));

        var last = await FindAsync((await Timers.GetLastJobAsync("flaky"))!.Id);
        Assert.Equal(JobState.Succeeded, last.State);
    }

    [Fact]
    public async Task A_one_time_timer_that_is_set_again_cancels_its_waiting_job()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.Services.AddSingleton(Runs);
            waverless.AddShopCleaner();
        });
        var timers = host.Services.GetRequiredService<ITimers>().ForKey("acme");
        var jobs = host.Services.GetRequiredService<IJobs>();
        var call = ShopCleanerJobs.Clean("acme");
        await jobs.EnqueueAsync(call);
        for (var round = 0; round < 2; round++)
        {
            await timers.SetAsync(
                call.ToTimer("once", FunctionTimer.Once(host.Time.GetUtcNow().AddMinutes(1)))
            );
            await host.AdvanceAsync(TimeSpan.FromMinutes(2));
        }

        await host.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal(
            [JobState.Succeeded, JobState.Cancelled, JobState.Succeeded],
            (await jobs.ListAsync()).Jobs.Select(one => one.State)
        );
    }

    [Fact]
    public async Task A_timer_that_is_fired_now_keeps_its_schedule()
    {
        await Timers.SetAsync(ScannerJobs.ScanAsync(7).ToTimer("scan", EachMinute));
        var next = (await Timers.GetAsync("scan"))!.Next;

        await Timers.FireNowAsync("scan");

        var job = await RunAsync((await Timers.GetLastJobAsync("scan"))!.Id);
        Assert.Equal(JobState.Succeeded, job.State);
        Assert.Equal(next, (await Timers.GetAsync("scan"))!.Next);
    }

    [Fact]
    public async Task A_declared_timer_enqueues_jobs_with_the_default_arguments()
    {
        await Timers.FireNowAsync("cleaner.sweep");
        await Host.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal(["sweep 30", "disposed", "sweep 30", "disposed"], Runs);
        Assert.Equal(
            (await Jobs.ListAsync()).Jobs[0].Id,
            (await Timers.GetLastJobAsync("cleaner.sweep"))?.Id
        );
    }

    [Fact]
    public async Task The_timer_of_another_function_can_be_fired_but_has_no_last_job()
    {
        await Timers.FireNowAsync("plain");
        await Host.RunUntilIdleAsync();

        Assert.Equal(["plain"], Runs);
        await Assert.ThrowsAsync<NotSupportedException>(() =>
            Timers.GetLastJobAsync("plain").AsTask()
        );
    }

    [Fact]
    public async Task Firing_an_unknown_timer_throws()
    {
        var refused = await Assert.ThrowsAsync<KvWriteException>(() =>
            Timers.FireNowAsync("gone").AsTask()
        );

        Assert.Contains("no timer 'gone'", refused.Message);
    }

    [Fact]
    public async Task A_timer_enqueues_a_job_in_the_partition_of_its_argument()
    {
        var timers = Host.Services.GetRequiredKeyedService<ITimers>("library");
        await timers.SetAsync(ShelfJobs.Sort(12).ToTimer("sort", EachMinute));

        await Host.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(["sort 12", "sort 12"], Runs);
        Assert.Equal(
            "12",
            (await FindAsync((await timers.GetLastJobAsync("sort"))!.Id)).Result?.Text
        );
    }

    [Fact]
    public async Task The_timers_of_tenants_enqueue_jobs_that_only_their_tenants_find()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.Services.AddSingleton(Runs);
            waverless.UseTenants(tenants => tenants.FromClaim("tid")).AddBilling();
        });
        var timers = host.Services.GetRequiredService<ITimers>();
        var jobs = host.Services.GetRequiredService<IJobs>();
        foreach (var tenant in (string[])["a", "b"])
        {
            using var scope = TenantScope.Begin(tenant);
            await host.Store("jobs").SetTextAsync("plan", "basic");
            var hourly = FunctionTimer.Every(TimeSpan.FromHours(1));
            await timers.SetAsync(BillingJobs.Bill(5).ToTimer("bill", hourly));
        }

        await host.AdvanceAsync(TimeSpan.FromMinutes(61));

        Assert.Equal(["bill 5 a", "bill 5 b", "remind a", "remind b"], Runs.Order());
        using var ofA = TenantScope.Begin("a");
        var own = (await jobs.ListAsync()).Jobs;
        Assert.Equal(
            ["billing.bill", "billing.remind"],
            own.Select(one => one.Function.Function).Order()
        );
        Assert.Contains((await timers.GetLastJobAsync("bill"))!.Id, own.Select(one => one.Id));
    }

    protected override void Configure(IWaverlessBuilder waverless) =>
        waverless
            .AddCleaner()
            .AddFunction("jobs/plain", () => Runs.Add("plain"), f => f.Timer("300d"));
}

public sealed class SlowCleaner(Runs runs, TimeProvider time)
{
    [Job(IsExclusive = true), Function(TimeoutMs = 3_600_000)]
    public Task Clean(CancellationToken ct)
    {
        runs.Add("clean");
        return Task.Delay(TimeSpan.FromMinutes(10), time, ct);
    }
}

[Functions("shops")]
public sealed class ShopCleaner(Runs runs, TimeProvider time)
{
    [Job(IsExclusive = true), Function(TimeoutMs = 3_600_000), PartitionBy("shop")]
    public Task Clean(string shop, CancellationToken ct)
    {
        runs.Add(shop);
        return Task.Delay(TimeSpan.FromMinutes(10), time, ct);
    }
}
