using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Jobs;

namespace Waverless.Testing.JobMethods;

/// <summary>Jobs for a point in time.</summary>
public sealed class DueJobTests : JobHost
{
    [Fact]
    public Task A_job_runs_at_its_time_and_not_before() =>
        Gen.Select(
                Gen.Long[-5 * TimeSpan.TicksPerSecond, TimeSpan.TicksPerMinute],
                Gen.Int[-12, 12]
            )
            .Seeded()
            .SampleAsync(
                async (ticks, zone) =>
                {
                    var now = Host.Time.GetUtcNow();
                    var due = now.AddTicks(ticks).ToOffset(TimeSpan.FromHours(zone));

                    var id = await Jobs.EnqueueAsync(
                        ScannerJobs.ScanAsync(1),
                        new() { DueAt = due }
                    );
                    await Host.AdvanceAsync(TimeSpan.FromMinutes(1));

                    var started = (await FindAsync(id)).StartedAt!.Value;
                    var earliest = due > now ? due : now;
                    Assert.InRange(started, earliest, earliest.AddMilliseconds(1));
                },
                iter: 20,
                threads: 1
            );

    [Fact]
    public async Task The_duration_of_the_sender_does_not_move_the_time()
    {
        var due = Host.Time.GetUtcNow().AddHours(1);
        var sender = await Jobs.EnqueueAsync("web/plan");

        await Host.AdvanceAsync(TimeSpan.FromSeconds(10));

        var id = (await FindAsync(sender)).Result!.Value.Text;
        Assert.Equal(due, (await FindAsync(id)).DueAt);
    }

    [Theory]
    [InlineData(401, 0, "within 400 days")]
    [InlineData(1, 1, "both Delay and DueAt")]
    public async Task An_invalid_time_is_refused(int days, int delayDays, string error)
    {
        var options = new JobOptions
        {
            DueAt = Host.Time.GetUtcNow().AddDays(days),
            Delay = TimeSpan.FromDays(delayDays),
        };

        var failure = await Assert.ThrowsAnyAsync<ArgumentException>(() =>
            Jobs.EnqueueAsync(ScannerJobs.ScanAsync(1), options)
        );

        Assert.Contains(error, failure.Message);
    }

    protected override void Configure(IWaverlessBuilder waverless) =>
        waverless.AddFunction(
            "web/plan",
            async (IJobs jobs, TimeProvider time) =>
            {
                var options = new JobOptions { DueAt = time.GetUtcNow().AddHours(1) };
                var id = await jobs.EnqueueAsync(ScannerJobs.ScanAsync(1), options);
                await Task.Delay(TimeSpan.FromSeconds(5), time);
                return id;
            },
            f => f.OnMessage().Sends("jobs/scanner.scan")
        );
}
