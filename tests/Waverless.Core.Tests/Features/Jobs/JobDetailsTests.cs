using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Jobs;

/// <summary>The status of a job keeps its payload, its attempts and its origin.</summary>
public sealed class JobDetailsTests
{
    private static readonly JobOptions Later = new() { Delay = TimeSpan.FromSeconds(5) };

    private readonly Sim _sim = new();
    private int _failures;

    public JobDetailsTests()
    {
        _sim.App("app")
            .Answers("work", f => f.OnMessage(), WorkAsync)
            .Answers("quick", f => f.OnMessage().Commit(CommitMode.Immediate), WorkAsync)
            .Answers("private", f => f.OnMessage().History(HistoryMode.Metadata), WorkAsync)
            .Answers("broken", f => f.OnMessage().Retry(2, TimeSpan.FromSeconds(2)), Fail)
            .Answers("stubborn", f => f.OnMessage().Retry(20, TimeSpan.FromSeconds(1)), Fail)
            .Answers(
                "send",
                f => f.OnMessage().Sends("other/work"),
                async call =>
                {
                    var id = call.Host.NewJobId("other/work", JobOptions.Default, default);
                    await call.CommitAsync(new KvBatch().EnqueueJob($"{id}", "other/work", "x"u8));
                    return InvocationResult.Completed(Encoding.UTF8.GetBytes($"{id}"));
                }
            );
        _sim.App("other").Answers("work", f => f.OnMessage(), WorkAsync);
    }

    [Theory]
    [InlineData("app/work")]
    [InlineData("app/quick")]
    public void A_job_has_its_payload_in_every_state(string function) =>
        _sim.Run(async () =>
        {
            var jobs = (await _sim.BootAsync()).Node.Jobs;
            var id = await jobs.EnqueueTextAsync(function, "tea", Later);

            var waiting = await jobs.FindAsync(id);
            await _sim.DelayAsync(5_100);
            var running = await jobs.FindAsync(id);
            var ended = await jobs.WaitAsync(id);
            var listed = Assert.Single((await jobs.ListAsync()).Jobs);

            Assert.All([waiting, running, ended, listed], job => Assert.Equal("tea", TextOf(job)));
            Assert.Equal(AttemptOutcome.Running, Assert.Single(running!.Details.Attempts).Outcome);
            var attempt = Assert.Single(ended!.Details.Attempts);
            Assert.Equal((AttemptOutcome.Succeeded, 1u), (attempt.Outcome, attempt.Node));
            Assert.Equal((running.StartedAt, ended.EndedAt), (attempt.StartedAt, attempt.EndedAt));
            Assert.Equal(JobOrigin.Host, ended.Details.StartedBy!.Kind);
        });

    [Fact]
    public void The_details_change_neither_the_equality_nor_the_text_of_a_job() =>
        _sim.Run(async () =>
        {
            var jobs = (await _sim.BootAsync()).Node.Jobs;
            var job = await jobs.FindAsync(await jobs.EnqueueTextAsync("app/work", "tea", Later));

            var bare = job! with { Details = JobDetails.None };

            Assert.Equal((job, job.GetHashCode(), $"{job}"), (bare, bare.GetHashCode(), $"{bare}"));
        });

    [Fact]
    public void A_payload_above_the_limit_is_not_kept() =>
        _sim.Run(async () =>
        {
            var jobs = (await _sim.BootAsync()).Node.Jobs;
            var most = new byte[JobLimits.KeptPayloadBytesMax];

            var empty = await jobs.WaitAsync(await jobs.EnqueueAsync("app/work"));
            var kept = await jobs.WaitAsync(await jobs.EnqueueAsync("app/work", most));
            var lost = await jobs.WaitAsync(
                await jobs.EnqueueAsync("app/work", (byte[])[.. most, 1])
            );

            Assert.Equal("", TextOf(empty));
            Assert.Equal(most, kept!.GetPayload().ToArray());
            Assert.Null(lost!.Details.Payload);
            Assert.Contains("has 16385 bytes", LossOf(lost), StringComparison.Ordinal);
        });

    [FullRunFact]
    public void A_job_in_a_large_commit_keeps_its_payload_only_from_its_start() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var (jobs, batch) = (node.Node.Jobs, new KvBatch());
            var (id, large) = (jobs.NewId("app/work"), new byte[MessageLimits.PayloadBytesMax]);
            batch.EnqueueJob(id, "app/work", "tea"u8, Later);
            for (var i = 0; i <= node.Node.Commits.Limits.BatchBytesMax / 2 / large.Length; i++)
            {
                batch.EnqueueJob(jobs.NewId("app/work"), "app/work", large, Later);
            }

            var result = await node.Store("app").CommitAsync(batch);

            Assert.True(result.IsCommitted, result.Reason);
            Assert.Contains("no room", LossOf(await jobs.FindAsync(id)), StringComparison.Ordinal);
            Assert.Equal("tea", TextOf(await jobs.WaitAsync(id)));
        });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Without_the_full_history_a_job_keeps_its_payload_only_until_its_end(bool cancels) =>
        _sim.Run(async () =>
        {
            var jobs = (await _sim.BootAsync()).Node.Jobs;
            var id = await jobs.EnqueueTextAsync("app/private", "tea", Later);

            Assert.Equal("tea", TextOf(await jobs.FindAsync(id)));
            Assert.Equal(cancels, cancels && await jobs.CancelAsync(id));
            Assert.Contains("history", LossOf(await jobs.WaitAsync(id)), StringComparison.Ordinal);
        });

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public void The_attempts_before_a_replay_stay_in_the_status() =>
        _sim.Run(async () =>
        {
            var node = (await _sim.BootAsync()).Node;
            var id = await node.Jobs.EnqueueTextAsync("app/broken", "tea");
            var failed = await node.Jobs.WaitAsync(id);
            Assert.True(DeadLetterId.TryParse(failed!.Details.Letter, out var letter));

            Assert.True(await node.DeadLetters.ReplayAsync(letter));
            var job = await node.Jobs.WaitAsync(id);

            Assert.Equal(
                ["1: milk 1", "2: milk 2", "1: milk 3", "2: milk 4"],
                job!.Details.Attempts.Select(one => $"{one.Number}: {one.Error![^6..]}")
            );
            Assert.All(
                job.Details.Attempts,
                one => Assert.Equal(AttemptOutcome.Failed, one.Outcome)
            );
        });

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public void A_status_lists_the_first_attempt_and_the_latest_ones() =>
        _sim.Run(async () =>
        {
            var jobs = (await _sim.BootAsync()).Node.Jobs;

            var details = (await jobs.WaitAsync(await jobs.EnqueueAsync("app/stubborn")))!.Details;

            Assert.Equal(
                [1, .. Enumerable.Range(10, 11)],
                details.Attempts.Select(one => one.Number)
            );
            Assert.Equal(20 - JobLimits.ListedAttemptsMax, details.OmittedAttempts);
        });

    [Fact]
    public void An_attempt_that_a_crash_has_ended_is_listed_as_interrupted() =>
        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var id = await node.Node.Jobs.EnqueueTextAsync("app/work", "tea");
            await _sim.DelayAsync(500);

            node.Crash();
            var job = await (await _sim.BootAsync()).Node.Jobs.WaitAsync(id);

            Assert.Equal(
                [AttemptOutcome.Interrupted, AttemptOutcome.Succeeded],
                job!.Details.Attempts.Select(one => one.Outcome)
            );
            Assert.Equal("tea", TextOf(job));
        });

    [Fact]
    public void A_job_in_another_app_names_the_job_that_has_enqueued_or_preceded_it() =>
        _sim.Run(async () =>
        {
            var jobs = (await _sim.BootAsync()).Node.Jobs;
            var id = await jobs.EnqueueAsync("app/send", default, new() { Then = "other/work" });

            var parent = await jobs.WaitAsync(id);
            var child = (await jobs.WaitAsync(parent!.Result!.Value.Text))!.Details.StartedBy;
            var next = (await jobs.WaitAsync(parent.ContinuedBy!))!.Details.StartedBy;

            Assert.Equal((JobOrigin.Parent, "app/send", id), (child!.Kind, child.Name, child.Job));
            Assert.Equal(new(JobOrigin.Continuation, "app/send", id), next);
        });

    [Fact]
    public void A_status_of_an_earlier_release_has_no_payload()
    {
        var stored = """{"state":3,"function":"work","attempts":1}"""u8.ToArray();

        var job = JobJson.Read(new("", new("app", 0)), stored);

        Assert.Contains("earlier release", LossOf(job), StringComparison.Ordinal);
    }

    private static string TextOf(Job? job) => Encoding.UTF8.GetString(job!.GetPayload().Span);

    private static string LossOf(Job? job) =>
        Assert.Throws<InvalidOperationException>(() => job!.GetPayload()).Message;

    private async ValueTask<InvocationResult> WorkAsync(ScriptCall call)
    {
        await _sim.DelayAsync(1_000);
        return InvocationResult.Completed();
    }

    private ValueTask<InvocationResult> Fail(ScriptCall call) =>
        new(InvocationResult.Fail(InvocationStatus.Failed, $"no milk {++_failures}"));
}
