using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Jobs;
using Waverless.Jobs.Methods;
using Waverless.Runtime;
using Waverless.Schedules;
using Waverless.Timers;

namespace Waverless.Testing.Guides;

public interface ILibraryService
{
    [Job(IsExclusive = true), Retry(Attempts = 4)]
    Task Scan(int library, bool force = false, CancellationToken ct = default);

    [Job]
    void ClearCache();
}

public interface IMailService
{
    [Job]
    Task SendAsync(string to, string subject, int copies = 1, CancellationToken ct = default);
}

/// <summary>Runs docs/start/hangfire.md, and the jobs of services in the guides.</summary>
public sealed class HangfireGuide : IAsyncLifetime
{
    private readonly Work _work = new();
    private WaverlessTestHost _host = null!;

    private IJobs Jobs => _host.Services.GetRequiredService<IJobs>();

    private ITimers Timers => _host.Services.GetRequiredService<ITimers>();

    public async ValueTask InitializeAsync() =>
        _host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.Services.AddSingleton(_work);
            waverless.Services.AddSingleton<ILibraryService>(_work);
            waverless.Services.AddSingleton<IMailService>(_work);
            waverless.AddLimit("scan", limit => limit.Concurrency(2));
            waverless.AddLimit("import", limit => limit.Concurrency(1));
            waverless.AddLimit("shelf", limit => limit.PerKey(concurrency: 1));
            waverless.AddILibraryService().AddIMailService().AddImporter();
            waverless.ConfigureApp(
                "jobs",
                app =>
                    app.Defaults(jobs =>
                        jobs.Commit(CommitMode.Immediate)
                            .Timeout(TimeSpan.FromHours(24))
                            .Retry(11, TimeSpan.FromSeconds(30), TimeSpan.FromHours(2))
                            .Concurrency(20)
                    )
            );
        });

    public ValueTask DisposeAsync()
    {
        _work.Gate.TrySetResult();
        return _host.DisposeAsync();
    }

    [Fact]
    public void The_registration_adds_the_job_services()
    {
        var services = new ServiceCollection();

        services.AddWaverless(waverless =>
            waverless.ConfigureApp(
                "jobs",
                app =>
                    app.Defaults(jobs =>
                        jobs.Commit(CommitMode.Immediate)
                            .Timeout(TimeSpan.FromHours(24))
                            .Retry(11, TimeSpan.FromSeconds(30), TimeSpan.FromHours(2))
                            .Concurrency(20)
                    )
            )
        );

        Assert.Contains(services, service => service.ServiceType == typeof(IJobs));
    }

    [Fact]
    public async Task Jobs_run_now_later_after_another_and_on_a_schedule()
    {
        var jobs = Jobs;
        var timers = Timers;
        _work.Gate.SetResult();

        var id = await jobs.EnqueueAsync(LibraryServiceJobs.Scan(7, force: true));
        await jobs.EnqueueAsync(
            LibraryServiceJobs.Scan(8),
            new() { Delay = TimeSpan.FromHours(3) }
        );
        await jobs.EnqueueAsync(LibraryServiceJobs.ClearCache(), new() { After = id });

        var daily = FunctionTimer.ByCron("0 3 * * *", CronDialect.Hangfire, "Europe/Berlin");
        await timers.SetAsync(
            LibraryServiceJobs.Scan(7).ToTimer("nightly", daily with { MayOverlap = true })
        );

        await _host.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(["scan 7 True", "clear"], _work.Runs);

        var call = LibraryServiceJobs.Scan(8);
        var page = await jobs.ListAsync(
            new() { Function = call.Function.Function, State = JobState.Waiting }
        );
        var isQueued = page.Jobs.Any(call.Matches);

        Assert.True(isQueued);
        Assert.DoesNotContain(page.Jobs, LibraryServiceJobs.Scan(9).Matches);
        Assert.Equal(
            8,
            JsonElement.Parse(page.Jobs[0].GetPayload().Span).GetProperty("library").GetInt32()
        );
        await _host.AdvanceAsync(TimeSpan.FromDays(1) - TimeSpan.FromSeconds(1));
        Assert.Equal(["clear", "scan 7 False", "scan 7 True", "scan 8 False"], _work.Runs.Order());
    }

    [Fact]
    public async Task A_timer_is_listed_fired_and_deleted_and_a_job_is_cancelled()
    {
        var never = FunctionTimer.ByCron("0 0 31 2 *", CronDialect.Hangfire);
        await Timers.SetAsync(LibraryServiceJobs.ClearCache().ToTimer("clear", never));
        var delayed = new JobOptions { Delay = TimeSpan.FromHours(1) };

        await Timers.FireNowAsync("clear");
        await Jobs.CancelAsync(await Jobs.EnqueueAsync(LibraryServiceJobs.ClearCache(), delayed));
        await _host.AdvanceAsync(TimeSpan.FromDays(2));

        Assert.Equal(["clear"], _work.Runs);
        Assert.NotNull(await Timers.GetLastJobAsync("clear"));
        Assert.Equal("clear", Assert.Single(await Timers.ListAsync()).Timer.Name);
        await Timers.DeleteAsync("clear");
        Assert.Empty(await Timers.ListAsync());
    }

    [Theory]
    [InlineData("0 0 * * *", null, null)]
    [InlineData("0 0 * * 1", DayOfWeek.Monday, null)]
    [InlineData("0 0 1 * *", null, 1)]
    public async Task The_schedules_of_Hangfire_fire_at_midnight_in_UTC(
        string cron,
        DayOfWeek? weekday,
        int? day
    )
    {
        var when = FunctionTimer.ByCron(cron, CronDialect.Hangfire);
        await Timers.SetAsync(LibraryServiceJobs.ClearCache().ToTimer("clear", when));

        var next = (await Timers.GetAsync("clear"))!.Next.UtcDateTime;

        Assert.Equal(TimeSpan.Zero, next.TimeOfDay);
        Assert.Equal(weekday ?? next.DayOfWeek, next.DayOfWeek);
        Assert.Equal(day ?? next.Day, next.Day);
    }

    [Theory]
    [InlineData("exclusive", 1)]
    [InlineData("queue", 2)]
    [InlineData("workers", 20)]
    public async Task No_more_jobs_run_at_once_than_declared(string kind, int most)
    {
        var call = kind switch
        {
            "exclusive" => LibraryServiceJobs.Scan(1),
            "queue" => ImporterJobs.Read(),
            _ => MailServiceJobs.SendAsync("ann", "hello"),
        };
        await Timers.SetAsync(call.ToTimer("timer", FunctionTimer.Every(TimeSpan.FromDays(1))));
        for (var count = 0; count < 30; count++)
        {
            await Jobs.EnqueueAsync(call);
        }

        await Timers.FireNowAsync("timer");
        await Eventually.HoldsAsync(() => _work.Runs.Count >= most);
        _work.Gate.SetResult();
        await _host.RunUntilIdleAsync();

        Assert.Equal(most, _work.Most);
        Assert.Equal(31, _work.Runs.Count);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public async Task A_limit_locks_overloads_together_or_each_argument_alone(
        bool isPerKey,
        int most
    )
    {
        for (var count = 0; count < 6; count++)
        {
            var shelf = $"{count % 2}";
            var overload = count % 2 == 0 ? ImporterJobs.Import() : ImporterJobs.Import(count);
            await Jobs.EnqueueAsync(
                isPerKey ? ImporterJobs.Sort(shelf) : overload,
                new() { FairnessKey = shelf }
            );
        }

        await Eventually.HoldsAsync(() => _work.Runs.Count >= most);
        _work.Gate.SetResult();
        await _host.RunUntilIdleAsync();

        Assert.Equal((most, 6), (_work.Most, _work.Runs.Count));
    }

    [Fact]
    public async Task An_interval_of_Quartz_runs_at_once_and_then_after_each_interval()
    {
        var timers = Timers;

        var hourly = FunctionTimer.Every(TimeSpan.FromHours(1));
        await timers.SetAsync(LibraryServiceJobs.ClearCache().ToTimer("cache", hourly));
        await timers.FireNowAsync("cache");

        await _host.RunUntilIdleAsync();
        Assert.Single(_work.Runs);
        await _host.AdvanceAsync(TimeSpan.FromHours(1));
        Assert.Equal(2, _work.Runs.Count);
    }

    [Fact]
    public async Task The_examples_of_the_guide_edit_a_schedule_and_set_a_group()
    {
        var timers = Timers;
        var now = _host.Time.GetUtcNow();

        var when = FunctionTimer.ByCron("0 0 8 ? * 2", CronDialect.Quartz) with
        {
            StartsAt = now.AddDays(7),
            EndsAt = now.AddDays(28),
        };
        var preview = when.GetOccurrences(after: now, count: 5); // Stores nothing.

        await timers.SetGroupAsync(
            "startup",
            [
                LibraryServiceJobs.Scan(7).ToTimer("scan", when),
                LibraryServiceJobs.ClearCache().ToTimer("clear", when),
            ]
        );

        var stored = (await timers.GetAsync("scan"))!;
        Assert.Equal(("0 0 8 ? * 2", "startup"), (stored.Timer.When.Expression, stored.Group));
        Assert.Equal((3, preview[0]), (preview.Count, stored.Next));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_job_has_its_own_attempts_and_holds_up_no_other_job_between_them()
    {
        _work.Gate.SetResult();
        var failing = await Jobs.EnqueueAsync(LibraryServiceJobs.Scan(-1));
        var other = await Jobs.EnqueueAsync(LibraryServiceJobs.Scan(1));

        await _host.RunUntilIdleAsync();
        Assert.Equal(JobState.Retrying, (await Jobs.FindAsync(failing))!.State);
        Assert.Equal(JobState.Succeeded, (await Jobs.FindAsync(other))!.State);

        await Assert.ThrowsAsync<FailedEventsException>(() =>
            _host.AdvanceAsync(TimeSpan.FromDays(1))
        );
        Assert.Equal(4, (await Jobs.FindAsync(failing))!.Attempts);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter)]
    public async Task By_default_a_failing_job_is_retried_ten_times_and_keeps_what_it_has_enqueued()
    {
        var id = await Jobs.EnqueueAsync(ImporterJobs.Fail());

        await Assert.ThrowsAsync<FailedEventsException>(() =>
            _host.AdvanceAsync(TimeSpan.FromDays(1))
        );

        var job = (await Jobs.FindAsync(id))!;
        Assert.Equal(11, job.Attempts);
        Assert.InRange((job.EndedAt - job.CreatedAt)!.Value.TotalHours, 1, 12);
        Assert.Equal(11, _work.Runs.Count(run => run == "clear"));
    }

    [Fact]
    public async Task The_examples_of_the_guides_for_jobs_and_timers_send_mails()
    {
        var jobs = Jobs;
        var timers = Timers;
        _work.Gate.SetResult();

        var id = await jobs.EnqueueAsync(MailServiceJobs.SendAsync("ann@example.org", "Welcome"));

        var weekly = FunctionTimer.ByCron("0 8 * * MON");
        await timers.SetAsync(
            MailServiceJobs.SendAsync("ann@example.org", "News").ToTimer("news", weekly)
        );
        var last = await timers.GetLastJobAsync("news"); // Its id and time, or null.

        await _host.AdvanceAsync(TimeSpan.FromDays(7));
        Assert.Null(last);
        Assert.Equal(
            "jobs/mail_service.send",
            (await jobs.FindAsync((await timers.GetLastJobAsync("news"))!.Id))!.Function.ToString()
        );
        Assert.NotEqual(id, (await timers.GetLastJobAsync("news"))!.Id);
        Assert.Equal(["Welcome", "News"], _work.Runs);
    }
}

/// <summary>Services whose runs last until the gate opens.</summary>
public sealed class Work : ILibraryService, IMailService
{
    private readonly Lock _lock = new();
    private int _running;

    public ConcurrentQueue<string> Runs { get; } = [];

    public TaskCompletionSource Gate { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The largest number of concurrent runs.</summary>
    public int Most { get; private set; }

    public Task Scan(int library, bool force = false, CancellationToken ct = default) =>
        library < 0
            ? throw new IOException("The folder is gone.")
            : RunAsync($"scan {library} {force}");

    public void ClearCache() => Runs.Enqueue("clear");

    public Task SendAsync(
        string to,
        string subject,
        int copies = 1,
        CancellationToken ct = default
    ) => RunAsync(subject);

    public async Task RunAsync(string run)
    {
        lock (_lock)
        {
            _running++;
            Most = Math.Max(Most, _running);
        }

        Runs.Enqueue(run);
        await Gate.Task;
        lock (_lock)
        {
            _running--;
        }
    }
}

public sealed class Importer(Work work, IJobs jobs)
{
    [Job, Limit("scan")]
    public Task Read(FunctionContext context) => work.RunAsync($"{context.Address}");

    [Job, Limit("import")]
    public Task Import() => work.RunAsync("all");

    [Job, Limit("import"), Function("import_one")]
    public Task Import(int library) => work.RunAsync($"{library}");

    [Job, Limit("shelf")]
    public Task Sort(string shelf) => work.RunAsync(shelf);

    [Job]
    public void Fail()
    {
        jobs.EnqueueAsync(LibraryServiceJobs.ClearCache()).Wait();
        throw new IOException("The file is gone.");
    }
}
