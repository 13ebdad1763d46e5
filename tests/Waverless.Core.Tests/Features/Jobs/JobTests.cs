using System.Text.Json;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Transactions;

namespace Waverless.Jobs;

/// <summary>The status of a job agrees with the events and the data of its function.</summary>
public sealed class JobTests
{
    private readonly Sim _sim = new();
    private int _failures;

    [Fact]
    public void A_job_waits_runs_and_has_a_result()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var jobs = node.Node.Jobs;
            var options = new JobOptions { Delay = TimeSpan.FromSeconds(5) };
            var id = await jobs.EnqueueTextAsync("app/work", "tea", options);

            var waiting = await jobs.FindAsync(id);
            await _sim.DelayAsync(5_100);
            var running = await jobs.FindAsync(id);
            var ended = await jobs.WaitAsync(id);

            Assert.Equal(JobState.Waiting, waiting!.State);
            Assert.Equal(waiting.CreatedAt.AddSeconds(5), waiting.DueAt);
            Assert.Equal(
                (JobState.Running, 0.4, "half"),
                (running!.State, running.Progress, running.ProgressText)
            );
            Assert.Equal((JobState.Succeeded, 1), (ended!.State, ended.Attempts));
            Assert.Equal((0.4, "half"), (ended.Progress, ended.ProgressText));
            Assert.InRange(
                _sim.Time.GetUtcNow() - ended.EndedAt!.Value,
                TimeSpan.Zero,
                TimeSpan.FromMilliseconds(5)
            );
            Assert.Equal("TEA", ended.Result!.Value.Text);
            Assert.Equal("TEA", await node.Store("app").GetTextAsync("done"));
            Assert.InRange(
                ended.EndedAt - ended.StartedAt ?? default,
                TimeSpan.FromSeconds(1),
                TimeSpan.FromSeconds(2)
            );
        });
    }

    [Fact]
    [ExpectsLog(Faults.Functions | Faults.Store)]
    public void A_job_stays_succeeded_if_the_result_of_its_commit_is_lost()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var lost = 0;
            node.Engine.Answer = (_, commit, result) =>
                commit.CompletionCount > 0 && lost++ == 0
                    ? result with
                    {
                        Status = CommitStatus.Unknown,
                    }
                    : result;
            var id = await node.Node.Jobs.EnqueueTextAsync("app/work", "tea");
            await _sim.DelayAsync(60_000);

            Assert.NotEqual(0, lost);
            Assert.Equal(JobState.Succeeded, (await node.Node.Jobs.FindAsync(id))!.State);
        });
    }

    [Theory]
    [InlineData("work", true)]
    [InlineData("work", false)]
    [InlineData("quick", true)]
    [InlineData("quick", false)]
    public void After_a_crash_the_job_status_matches_the_committed_event(
        string function,
        bool after
    )
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var id = await node.Node.Jobs.EnqueueTextAsync($"app/{function}", "tea");
            node.Engine.CrashAfter = after ? Completes : null;
            node.Engine.CrashBefore = after ? null : Completes;
            await _sim.UntilAsync(() => node.IsDead);

            node = await _sim.BootAsync();
            var found = await node.Node.Jobs.FindAsync(id);
            var hasWritten = await node.Store("app").GetTextAsync("done") is not null;
            Assert.True(!after || found!.State == JobState.Succeeded);
            if (function == "work")
            {
                // A function that commits immediately may have written before it is completed.
                Assert.Equal(found!.State == JobState.Succeeded, hasWritten);
            }

            Assert.Equal(JobState.Succeeded, (await node.Node.Jobs.WaitAsync(id))!.State);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });

        static bool Completes(PartitionId partition, Commit commit) => commit.CompletionCount > 0;
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void A_failing_job_shows_its_error_and_can_be_replayed()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var jobs = node.Node.Jobs;
            var options = new JobOptions { OnFailure = "told" };
            var id = await jobs.EnqueueTextAsync("app/broken", "tea", options);
            await _sim.UntilAsync(() => _failures == 1);
            await _sim.DelayAsync(50);
            var retrying = await jobs.FindAsync(id);
            var failed = await jobs.WaitAsync(id);

            Assert.Equal(JobState.Retrying, retrying!.State);
            Assert.Equal("Failed: 'app/broken': no milk", retrying.Error);
            Assert.NotNull(retrying.DueAt);
            Assert.Equal((JobState.Failed, 2), (failed!.State, failed.Attempts));
            var told = await jobs.WaitAsync(failed.ContinuedBy!);
            using var failure = JsonDocument.Parse(told!.Result!.Value.Body);
            Assert.Equal("app/broken", failure.RootElement.GetProperty("function").GetString());
            Assert.Equal("tea", failure.RootElement.GetProperty("payload").GetString());
            Assert.Equal(2, failure.RootElement.GetProperty("errors").GetArrayLength());

            await node.Node.DeadLetters.ReplayAllAsync(new DeadLetterQuery { App = "app" });
            await _sim.UntilAsync(() => _failures == 3);
            Assert.Equal(JobState.Succeeded, (await jobs.WaitAsync(id))!.State);
        });
    }

    [Fact]
    public void A_continuation_job_receives_the_result_of_the_previous_job()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var jobs = node.Node.Jobs;
            foreach (var first in new[] { "work", "quick" })
            {
                var options = new JobOptions { Then = "other/echo" };
                var id = await jobs.EnqueueTextAsync($"app/{first}", "tea", options);
                var ended = await jobs.WaitAsync(id);
                var next = await jobs.WaitAsync(ended!.ContinuedBy!);
                Assert.Equal("other/echo", next!.Function.ToString());
                Assert.Equal("TEA", next.Result!.Value.Text);
            }
        });
    }

    [Fact]
    public void A_function_enqueues_jobs_of_another_app_with_its_commit()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var id = (await node.CallAsync("app/send", "tea")).Text;

            var job = await node.Node.Jobs.WaitAsync(id);

            Assert.Equal("other/echo", job!.Function.ToString());
            Assert.Equal("tea", job.Result!.Value.Text);
        });
    }

    [Fact]
    public void An_idempotency_key_returns_the_first_job()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var jobs = node.Node.Jobs;
            var once = new JobOptions { IdempotencyKey = "k" };
            var first = await jobs.EnqueueTextAsync("app/work", "tea", once);
            await jobs.WaitAsync(first);

            Assert.Equal(first, await jobs.EnqueueTextAsync("app/work", "tea", once));
            Assert.Equal(JobState.Succeeded, (await jobs.FindAsync(first))!.State);
            var other = await Assert.ThrowsAsync<KvWriteException>(async () =>
                await jobs.EnqueueTextAsync("app/work", "coffee", once)
            );
            Assert.Equal(CommitRejection.IdempotencyKeyReused, other.Result.Rejection);
            Assert.Single((await jobs.ListAsync()).Jobs);
        });
    }

    [Fact]
    public void The_job_status_expires_after_the_retention()
    {
        _sim.Settings = _sim.Settings with { JobRetention = TimeSpan.FromSeconds(30) };
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var id = await node.Node.Jobs.EnqueueTextAsync("app/quick", "tea");
            Assert.NotNull(await node.Node.Jobs.WaitAsync(id));
            await _sim.DelayAsync(31_000);

            Assert.Null(await node.Node.Jobs.FindAsync(id));
            Assert.Empty((await node.Node.Jobs.ListAsync()).Jobs);
        });
    }

    [Fact]
    public void Pages_contain_each_job_once_newest_first()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var jobs = node.Node.Jobs;
            var ids = new List<string>();
            for (var i = 0; i < 25; i++)
            {
                var function = i % 3 == 0 ? "other/echo" : "app/quick";
                ids.Insert(0, await jobs.EnqueueTextAsync(function, $"{i}"));
                await _sim.DelayAsync(10);
            }

            await node.DrainedAsync("app", "other");
            Assert.Equal(ids, await ReadAsync(new JobQuery { Limit = 4 }));
            Assert.Equal(9, (await ReadAsync(new JobQuery { Function = "echo", Limit = 2 })).Count);
            Assert.Equal(16, (await ReadAsync(new JobQuery { App = "app", Limit = 3 })).Count);
            Assert.Empty(await ReadAsync(new JobQuery { State = JobState.Failed }));

            async Task<List<string>> ReadAsync(JobQuery query)
            {
                var read = new List<string>();
                JobPage page;
                do
                {
                    page = await jobs.ListAsync(query);
                    Assert.InRange(page.Jobs.Count, 0, query.Limit);
                    read.AddRange(page.Jobs.Select(job => job.Id));
                    query = query with { After = page.Next };
                } while (page.Next is not null);

                return read;
            }
        });
    }

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public void Long_texts_are_truncated_and_an_oversized_result_fails_the_job()
    {
        var length = TransactionLimits.LargeResultBytesMax;
        _sim.App("app")
            .Answers(
                "long",
                f => f.OnMessage(),
                async call =>
                {
                    var text = new string('x', JobLimits.TextCharsMax + 1);
                    call.Host.ReportProgress(7, text);
                    await _sim.DelayAsync(1_000);
                    return call.Invocation.Attempt == 1
                        ? InvocationResult.Fail(InvocationStatus.Failed, text)
                        : InvocationResult.Completed(new byte[length]);
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var jobs = node.Node.Jobs;
            var id = await jobs.EnqueueAsync("app/long");
            await _sim.DelayAsync(500);
            var running = await jobs.FindAsync(id);
            await _sim.DelayAsync(510);
            var retrying = await jobs.FindAsync(id);
            var kept = await jobs.WaitAsync(id);
            length++;
            var cut = await jobs.WaitAsync(await jobs.EnqueueAsync("app/long"));

            Assert.Equal(1, running!.Progress);
            Assert.Equal(JobLimits.TextCharsMax, running.ProgressText!.Length);
            Assert.Equal(JobLimits.TextCharsMax, retrying!.Error!.Length);
            Assert.Equal(TransactionLimits.LargeResultBytesMax, kept!.Result!.Value.Body.Length);
            Assert.Equal(JobState.Failed, cut!.State);
            Assert.Null(cut.Result);
        });
    }

    [Fact]
    public void Filtering_by_a_rare_state_finds_the_job_on_the_first_page()
    {
        AddApp();

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var jobs = node.Node.Jobs;
            var delay = new JobOptions { Delay = TimeSpan.FromDays(1) };
            var first = await jobs.EnqueueAsync("app/quick", default, delay);
            await jobs.CancelAsync(first);
            for (var i = 0; i < JobLimits.ScannedMax; i++)
            {
                await jobs.EnqueueAsync("app/quick", default, delay);
            }

            var query = new JobQuery { State = JobState.Cancelled };
            var page = await jobs.ListAsync(query);

            Assert.Equal(first, Assert.Single(page.Jobs).Id);
            await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () =>
                await jobs.ListAsync(new JobQuery { Limit = JobQuery.PageMax + 1 })
            );
        });
    }

    private void AddApp()
    {
        _sim.App("app")
            .Answers(
                "work",
                f => f.OnMessage().Writes("done"),
                async call =>
                {
                    call.Host.ReportProgress(0.2, null);
                    call.Host.ReportProgress(0.4, "half");
                    await _sim.DelayAsync(1_000);
                    return await WriteAsync(call);
                }
            )
            .Answers(
                "quick",
                f => f.OnMessage().Writes("done").Commit(Apps.CommitMode.Immediate),
                call => WriteAsync(call)
            )
            .Answers(
                "broken",
                f => f.OnMessage().Retry(attempts: 2, first: TimeSpan.FromSeconds(2)),
                call =>
                    new(
                        ++_failures > 2
                            ? InvocationResult.Completed()
                            : InvocationResult.Fail(InvocationStatus.Failed, "no milk")
                    )
            )
            .Answers("told", f => f.OnMessage(), Echo)
            .Answers(
                "send",
                f => f.Rpc().Sends("other/echo"),
                async call =>
                {
                    var id = call.Host.NewJobId("other/echo", JobOptions.Default, default);
                    var payload = System.Text.Encoding.UTF8.GetBytes(call.Text);
                    await call.CommitAsync(
                        new KvBatch().EnqueueJob($"{id}", "other/echo", payload)
                    );
                    return InvocationResult.Completed(System.Text.Encoding.UTF8.GetBytes($"{id}"));
                }
            );
        _sim.App("other").Answers("echo", f => f.OnMessage(), Echo);
    }

    private static async ValueTask<InvocationResult> WriteAsync(ScriptCall call)
    {
        var text = call.Text.ToUpperInvariant();
        await call.SetAsync("done", text);
        return InvocationResult.Completed(System.Text.Encoding.UTF8.GetBytes(text));
    }

    private static ValueTask<InvocationResult> Echo(ScriptCall call) =>
        new(InvocationResult.Completed(System.Text.Encoding.UTF8.GetBytes(call.Text)));
}
