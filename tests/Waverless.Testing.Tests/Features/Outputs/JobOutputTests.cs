using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Outputs;
using Waverless.Runtime;
using Waverless.Tenancy;

namespace Waverless.Testing.Outputs;

public sealed class JobOutputTests : OutputHost
{
    [Fact]
    public async Task A_job_waits_for_the_store_while_the_memory_for_output_is_used()
    {
        const int Items = 20;
        var (appended, stored) = (0, new TaskCompletionSource());
        Thread? appending = null;
        await StartAsync(w =>
            w.AddFunction(
                    "app/work",
                    (FunctionContext job) =>
                    {
                        appending = Thread.CurrentThread;
                        for (; appended < Items; appended++)
                        {
                            job.AppendOutput(new string('x', 40_000));
                        }
                    },
                    f => f.OnMessage()
                )
                .WithHeap(4)
        );
        Store.CanAppend = stored.Task;

        var id = await Jobs.EnqueueAsync("app/work", ct: Ct);
        await Eventually.HoldsAsync(() =>
            Store.Appends > 0 && appending!.ThreadState.HasFlag(ThreadState.WaitSleepJoin)
        );
        Assert.InRange(appended, 0, 3);
        stored.SetResult();

        Assert.Equal(
            Items,
            await Outputs
                .OfJob(id)
                .FollowAsync(ct: Ct)
                .CountAsync(one => one.Text?.Length == 40_000, Ct)
        );
    }

    [Fact]
    public async Task A_reader_gets_items_while_the_job_runs_and_the_end_after_a_cancellation()
    {
        await StartAsync(w =>
            w.AddFunction(
                "app/work",
                async (FunctionContext job, CancellationToken ct) =>
                {
                    job.AppendOutput("a");
                    await Task.Delay(Timeout.Infinite, ct);
                },
                f => f.OnMessage()
            )
        );
        var id = await Jobs.EnqueueAsync("app/work", ct: Ct);

        var first = await Outputs.OfJob(id).FollowAsync(ct: Ct).FirstAsync(Ct);
        var rest = ReadAsync(Outputs.OfJob(id), first.Id);
        await Jobs.CancelAsync(id, Ct);

        Assert.Equal(("a", "cancelled"), (first.Text, await rest));
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task Each_new_attempt_is_marked_and_a_reader_resumes_after_any_item()
    {
        FunctionContext? earlier = null;
        await StartJobsAsync(job =>
        {
            earlier ??= job;
            job.AppendOutput("a");
            job.AppendOutput("b");
            throw new InvalidOperationException("broken");
        });

        var output = await RunJobAsync(fails: true);

        Assert.NotNull(Record.Exception(() => earlier!.AppendOutput("late")));
        string[] all = ["a", "b", "reset0", "a", "b", "failed"];
        await AssertResumesAsync(output, all);
        Assert.Equal($"reset0 {string.Join(' ', all)}", await ReadAsync(output, "2-abc"));
        Assert.Throws<ArgumentException>(() => output.FollowAsync("2", Ct));
    }

    [Theory, InlineData(CommitMode.Atomic), InlineData(CommitMode.Immediate)]
    public async Task A_job_that_succeeds_keeps_its_items(CommitMode mode)
    {
        await StartJobsAsync(job => job.AppendOutput("a"), mode);

        await AssertResumesAsync(await RunJobAsync(), "a", "succeeded");
    }

    [Theory, InlineData(CommitMode.Atomic), InlineData(CommitMode.Immediate)]
    [ExpectsLog(Faults.Functions)]
    public async Task A_retry_without_items_resets_the_failed_attempt_once(CommitMode mode)
    {
        var attempts = 0;
        await StartJobsAsync(
            job =>
            {
                if (attempts++ == 0)
                {
                    job.AppendOutput("a");
                    throw new InvalidOperationException("broken");
                }
            },
            mode
        );

        var output = await RunJobAsync();

        await AssertResumesAsync(output, "a", "reset0", "succeeded");
    }

    [Fact]
    public async Task A_repeat_without_items_resets_a_throttled_run_of_the_same_attempt()
    {
        var runs = 0;
        await StartJobsAsync(job =>
        {
            if (runs++ == 0)
            {
                job.AppendOutput("a");
                throw new RetryLaterException(TimeSpan.FromSeconds(1));
            }
        });

        var output = await RunJobAsync();

        await AssertResumesAsync(output, "a", "reset0", "succeeded");
        Assert.Equal(1, (await Jobs.ListAsync(ct: Ct)).Jobs[0].Attempts);
    }

    [Fact]
    public async Task Items_share_commits_and_are_stored_once_if_results_are_lost()
    {
        var texts = Enumerable.Range(0, 1000).Select(number => $"{number}").ToList();
        var appended = new TaskCompletionSource();
        await StartJobsAsync(job =>
        {
            texts.ForEach(item => job.AppendOutput(item));
            appended.SetResult();
        });
        (Store.CanAppend, Store.LosesResults) = (appended.Task, true);

        Assert.Equal($"{string.Join(' ', texts)} succeeded", await ReadAsync(await RunJobAsync()));
        Assert.InRange(Store.Appends, 1, 2);
    }

    [Theory]
    [InlineData(1, 65_537, 0)]
    [InlineData(256, 65_536, 255)]
    [ExpectsLog(Faults.Functions)]
    public async Task Too_much_output_fails_the_job_even_if_the_error_is_caught(
        int count,
        int length,
        int kept
    )
    {
        var text = new string('x', length);
        await StartJobsAsync(job =>
            Record.Exception(() =>
                Enumerable.Repeat(text, count).ToList().ForEach(item => job.AppendOutput(item))
            )
        );
        var meters = Host.Services.GetRequiredService<IMeterFactory>();
        var (stored, overflows) = (0L, 0L);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (one, _) =>
        {
            if (
                one.Meter.Scope == meters
                && one.Name is "waverless.output.stored" or "waverless.output.overflows"
            )
            {
                listener.EnableMeasurementEvents(one);
            }
        };
        listener.SetMeasurementEventCallback<long>(
            (one, value, _, _) =>
                Interlocked.Add(ref one.Unit == "By" ? ref stored : ref overflows, value)
        );
        listener.Start();

        var items = await (await RunJobAsync(fails: true)).FollowAsync(ct: Ct).ToListAsync(Ct);

        Assert.Equal((kept + 1, "failed"), (items.Count, items[^1].Text));
        var failed = (await Jobs.ListAsync(ct: Ct)).Jobs[0];
        Assert.Contains("output", failed.Error);
        Assert.Equal((kept * (length + 32L), (long)failed.Attempts), (stored, overflows));
    }

    [Fact]
    public async Task Half_of_a_surrogate_pair_is_refused()
    {
        await StartJobsAsync(job =>
        {
            Assert.Throws<ArgumentException>("text", () => job.AppendOutput("a\ud83d"));
            Assert.Throws<ArgumentException>("text", () => job.AppendOutput("\ude00b"));
            job.AppendOutput("\ud83d\ude00");
        });

        Assert.Equal("\ud83d\ude00 succeeded", await ReadAsync(await RunJobAsync()));
    }

    [Fact]
    public async Task Tuples_keep_their_values_and_text_without_secrets_stays_unchanged()
    {
        await StartAsync(w =>
            w.AddFunction(
                "app/work",
                (FunctionContext job, Card card) =>
                {
                    job.AppendOutput("[1, 2]");
                    job.AppendJsonOutput((3, "x"));
                },
                f => f.OnMessage()
            )
        );

        Assert.Equal(
            """[1, 2] {"item1":3,"item2":"x"} succeeded""",
            await ReadAsync(await RunJobAsync([.. """{"pin":4711}"""u8]))
        );
    }

    [Fact]
    public async Task Sensitive_fields_and_inputs_are_masked()
    {
        await StartAsync(w =>
            w.AddFunction(
                "app/work",
                (FunctionContext job, Card card) =>
                {
                    job.AppendOutput($"pin={card.Pin}");
                    job.AppendJsonOutput(new Receipt(card.Pin, "t0ken"));
                },
                f => f.OnMessage()
            )
        );

        Assert.Equal(
            """pin=*** {"copy":"***","token":"***"} succeeded""",
            await ReadAsync(await RunJobAsync([.. """{"pin":4711}"""u8]))
        );
    }

    [Fact]
    public async Task Output_is_exported_imported_erased_and_expired_with_its_tenant_and_job()
    {
        await StartAsync(w =>
            w.UseTenants(_ => { })
                .ConfigureApp("app", app => app.Partitions(4))
                .AddFunction(
                    "app/work",
                    (FunctionContext job) => job.AppendOutput("a"),
                    f => f.OnMessage()
                )
        );
        var tenants = Host.Services.GetRequiredService<ITenants>();
        using var own = TenantScope.Begin("acme");
        var output = await RunJobAsync();
        var id = (await Jobs.ListAsync(ct: Ct)).Jobs[0].Id;
        using (TenantScope.Begin("globex"))
        {
            await Assert.ThrowsAsync<InvocationRefusedException>(() =>
                ReadAsync(Outputs.OfJob(id))
            );
        }

        using var across = TenantScope.BeginAcross();
        using var file = new MemoryStream();
        await tenants.ExportAsync("acme", file, ct: Ct);
        await tenants.EraseAsync("acme", ct: Ct);
        Assert.Equal(0, await CountRecordsAsync());

        file.Position = 0;
        await tenants.ImportAsync("acme", file, ct: Ct);
        await Host.AdvanceAsync(TimeSpan.FromDays(6), Ct);
        Assert.Equal("a succeeded", await ReadAsync(output));
        await Host.AdvanceAsync(TimeSpan.FromDays(1), Ct);
        Assert.Equal(0, await CountRecordsAsync());
    }

    private Task StartJobsAsync(
        Action<FunctionContext> work,
        CommitMode mode = CommitMode.Atomic
    ) =>
        StartAsync(w =>
            w.AddFunction("app/work", work, f => f.OnMessage().Retry(attempts: 2).Commit(mode))
        );

    internal sealed record Card([Sensitive] int Pin);

    internal sealed record Receipt(int Copy, [Sensitive] string Token);
}
