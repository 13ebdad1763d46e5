using System.Security.Cryptography;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Jobs;

/// <summary>
/// Writes the status of a job in the same commit that changes the job's event, so that both stay
/// consistent, even after a crash. The status is a record in the system area of the job's
/// partition.
/// </summary>
/// <param name="random">Source of the secret from which the ids of jobs are derived.</param>
/// <param name="time">Clock of the node.</param>
/// <param name="retention">Time for which the status is kept after the job has ended.</param>
/// <param name="catalog">Deployed apps.</param>
/// <param name="rules">Rules of the host's level.</param>
/// <param name="recorder">Decides which details a status keeps.</param>
internal sealed class JobRecords(
    Random random,
    TimeProvider time,
    TimeSpan retention,
    AppCatalog catalog,
    JobRules rules,
    JobRecorder recorder
) : IJobKeySource
{
    private readonly byte[] _secret = SecretOf(random);
    private long _count;

    /// <summary>Prefix of the keys under which job statuses are stored.</summary>
    public static ReadOnlySpan<byte> Prefix => "job/"u8;

    public static byte[] StoreKeyOf(string key) => [.. Prefix, .. Encoding.UTF8.GetBytes(key)];

    /// <summary>Time for which the status is kept after the job ends.</summary>
    public TimeSpan Retention => retention;

    public JobRules Rules => rules;

    public JobRecorder Recorder => recorder;

    public DateTimeOffset Now => time.GetUtcNow();

    public long NowMs => Now.ToUnixTimeMilliseconds();

    /// <summary>
    /// Returns the unique part of a new job id. The value must be unpredictable: if a job has no
    /// user, the id alone grants access to its status over HTTP.
    /// </summary>
    public string NewKey()
    {
        var number = Interlocked.Increment(ref _count);
        return JobId.KeyOf(
            NowMs,
            number,
            HMACSHA256.HashData(_secret, BitConverter.GetBytes(number))
        );
    }

    /// <summary>Refuses a job whose function or continuation is a workflow. Otherwise null.</summary>
    public MessageRejection? RefuseWorkflow(FunctionAddress function, JobTag? tag) =>
        tag is { Caller: null } ? rules.Refuse(function, tag) : null;

    /// <summary>Adds the status of a job to a commit, which then fails if the status exists.</summary>
    public void EnqueuedOnce(
        Commit commit,
        PartitionId home,
        OutboxTarget target,
        EventRecord record,
        JobTag tag
    )
    {
        commit.RequireAbsent(StoreKeyOf(tag.Key), KeyArea.System);
        Enqueued(commit, home, target.Function, record, tag, target.DueMs);
    }

    /// <inheritdoc cref="IOutcomeOwner.Complete"/>
    public InvocationResult? Complete(
        in EventChange change,
        FunctionAddress function,
        in InvocationResult result
    )
    {
        var (commit, lane, pending) = change;
        if (ValidateResult(function, pending.Job!, result) is { } tooLarge)
        {
            return tooLarge;
        }

        var elapsed = TimeSpan.FromMilliseconds(
            Math.Max(0, NowMs - pending.JobRun?.StartedAt.ToUnixTimeMilliseconds() ?? 0)
        );
        Succeeded(
            commit,
            lane.Partition.Id,
            lane.Function,
            pending.JobRun?.Tags.Over(pending.Record) ?? pending.Record,
            recorder.AfterRun(pending),
            elapsed,
            pending.JobRun?.Progress,
            keepsOutput: false,
            result
        );
        return null;
    }

    /// <summary>Adds the status of a new job to a commit.</summary>
    public void Enqueued(
        Commit commit,
        PartitionId home,
        string function,
        EventRecord record,
        JobTag tag,
        long dueMs,
        long batchBytes = 0
    )
    {
        PredecessorLeases.AddTo(commit, record, tag);
        Put(
            commit,
            tag,
            Describe(home, function, record, tag) with
            {
                // LastError is set if the job's message exceeds the maximum cascade depth. Such a job
                // fails without running, and its message becomes a dead letter.
                State = record.LastError is null ? JobState.Waiting : JobState.Failed,
                DueAt = dueMs == 0 ? null : Time(dueMs),
                ContinuedBy = record is { LastError: not null, Attempt: 0 }
                    ? ContinueFailed(commit, tag, LetterOf(home, function, record))
                    : null,
            },
            batchBytes
        );
    }

    /// <summary>Records in a commit that a failed job waits for another attempt.</summary>
    public void Replayed(
        Commit commit,
        PartitionId home,
        string function,
        EventRecord record,
        JobTag tag
    )
    {
        PredecessorLeases.AddTo(commit, record, tag);
        Put(commit, tag, Describe(home, function, record, tag) with { State = JobState.Waiting });
    }

    /// <summary>Records in a commit that an attempt of a job has started.</summary>
    public void Started(
        Commit commit,
        PartitionId home,
        string function,
        PendingEvent pending,
        JobTag tag
    ) =>
        Put(
            commit,
            tag,
            Describe(home, function, pending.Record, tag) with
            {
                State = JobState.Running,
                Attempts = pending.Record.Attempt + 1,
                StartedAt = Now,
            }
        );

    /// <summary>Records in a commit that a job will be retried after a failed attempt.</summary>
    public void Retrying(
        Commit commit,
        PartitionId home,
        string function,
        EventRecord record,
        JobTag tag,
        long dueMs
    )
    {
        RequireUncancelled(commit, new(tag.Key, home), function);
        Put(
            commit,
            tag,
            Describe(home, function, record, tag) with
            {
                State =
                    record.Attempt == 0 && PredecessorMark.Read(record, tag) is not null
                        ? JobState.Waiting
                        : JobState.Retrying,
                DueAt = Time(dueMs),
            }
        );
    }

    /// <summary>
    /// Records in a commit that a job has failed permanently. Writes the new status and queues the
    /// continuation job, if any. If a workflow called the job, only replies to the workflow instead.
    /// </summary>
    public void Failed(in EventChange change, DeadLetter letter)
    {
        var (commit, lane, pending) = change;
        var (home, function) = (lane.Partition.Id, lane.Function);
        var (record, tag) = (letter.Record, recorder.AfterRun(pending));
        if (tag.Caller is { } caller)
        {
            caller.EndAttempt(commit, record);
            var error = Encoding.UTF8.GetBytes(record.LastError ?? "");
            Reachable(caller, home.App, record.PartitionKey, record.CreatedMs)
                .Reply(commit, home, hasSucceeded: false, record.StackTrace, error, record, NowMs);
            return;
        }

        RequireUncancelled(commit, new(tag.Key, home), function);
        var job = Describe(home, function, record, tag);
        Put(
            commit,
            tag,
            job with
            {
                State = JobState.Failed,
                Details = job.Details with { Letter = letter.Id.ToString() },
                Progress = pending.JobRun?.Progress?.Value,
                ProgressText = pending.JobRun?.Progress?.Text,
                StartedAt = pending.JobRun?.StartedAt,
                EndedAt = Now,
                ContinuedBy = ContinueFailed(commit, tag, letter),
            }
        );
    }

    /// <summary>
    /// Returns an error if a job's response is too large to store, or to pass to the continuation job or the
    /// calling workflow. Otherwise, returns null.
    /// </summary>
    public InvocationResult? ValidateResult(
        FunctionAddress function,
        JobTag tag,
        in InvocationResult result
    )
    {
        if (
            (tag.Then ?? tag.Caller?.Workflow) is { } next
            && result.Body.Length > MessageLimits.PayloadBytesMax
            && PayloadLimits.Of(catalog.Current).Kept is var bytesMax
            && result.Body.Length > bytesMax
        )
        {
            return InvocationResult.Fail(
                InvocationStatus.TooLarge,
                $"The response of '{function}' has {result.Body.Length} bytes, but the continuation "
                    + $"'{next}' accepts at most {bytesMax}."
            );
        }

        return tag.Caller is null ? ValidateStored(function, result) : null;
    }

    /// <summary>Returns an error if a response must be stored and is too large. Otherwise null.</summary>
    public InvocationResult? ValidateStored(FunctionAddress function, in InvocationResult result) =>
        rules.Validate(function, result);

    /// <summary>
    /// Records in a commit that a job's function has returned. Writes the new status and queues the
    /// continuation job, if any. If a workflow called the job, only replies to the workflow instead. A
    /// response with a status of 400 or higher can fail the job without a retry.
    /// </summary>
    public void Succeeded(
        Commit commit,
        PartitionId home,
        string function,
        EventRecord record,
        JobTag tag,
        TimeSpan elapsed,
        (double Value, string? Text)? progress,
        bool keepsOutput,
        in InvocationResult result
    )
    {
        if (tag.Caller is { } caller)
        {
            caller.EndAttempt(commit, record);
            var type = ResponseHead.Join(result.ContentType, result.Head);
            Reachable(caller, home.App, record.PartitionKey, record.CreatedMs)
                .Reply(commit, home, hasSucceeded: true, type, result.Body, record, NowMs);
            return;
        }

        var now = Now;
        var hasFailed = result.HttpStatus >= 400;
        var error = hasFailed ? $"The function responded with status {result.HttpStatus}." : null;

        Put(
            commit,
            tag,
            Describe(home, function, record, tag) with
            {
                State = hasFailed ? JobState.Failed : JobState.Succeeded,
                Attempts = record.Attempt + 1,
                Progress = progress?.Value,
                ProgressText = progress?.Text,
                KeepsOutput = keepsOutput,
                Error = error,
                StackTrace = null,
                StartedAt = now - elapsed,
                EndedAt = now,
                Result = result,
                ContinuedBy =
                    error is not null
                        ? ContinueFailed(
                            commit,
                            tag,
                            LetterOf(
                                home,
                                function,
                                record.WithFailure(NowMs, ErrorClass.Failed, error, null)
                            )
                        )
                    : tag.Then is { } next
                        ? Continue(
                            commit,
                            new JobId(tag.Key, home),
                            function,
                            next,
                            FollowUp.PlaceOf(
                                catalog.Current,
                                new(home.App, function),
                                record,
                                next,
                                result.Body.Span
                            ),
                            ScriptPeer
                                .Of(catalog.Current, next)
                                .Forward(
                                    result,
                                    SensitiveFields.Of(catalog.Current, new(home.App, function))
                                ),
                            record,
                            isLarge: result.Body.Length > MessageLimits.PayloadBytesMax
                        )
                    : null,
            }
        );
    }

    /// <summary>Adds the new status of a job to a commit. It expires only if the job has ended.</summary>
    /// <remarks><c>batchBytes</c> is the size of the messages that the commit can still receive.</remarks>
    public void Put(Commit commit, JobTag tag, Job job, long batchBytes = 0)
    {
        if (tag.Caller is not null)
        {
            return;
        }

        job = recorder.Finish(job, Now, commit.EncodedBytes + batchBytes);
        if (job.HasEnded)
        {
            commit.PutFor(
                StoreKeyOf(tag.Key),
                JobJson.Write(job),
                (long)retention.TotalMilliseconds,
                KeyArea.System
            );
        }
        else
        {
            commit.Put(StoreKeyOf(tag.Key), JobJson.Write(job), KeyArea.System);
        }
    }

    /// <summary>Returns the request that removes the event of a cancelled job.</summary>
    public static SweepRequest SweepOf(
        JobId id,
        string function,
        DateTimeOffset? due,
        ulong revision = 1
    ) =>
        new(
            id.Key,
            id.Home.App,
            function,
            id.Home.Number,
            revision,
            due?.ToUnixTimeMilliseconds() ?? 0
        );

    /// <summary>Keeps a failed attempt from overwriting a concurrent cancellation.</summary>
    private static void RequireUncancelled(Commit commit, JobId id, string function) =>
        commit.RequireAbsent(SweepOf(id, function, null).Key, KeyArea.System);

    /// <summary>Describes a failure that has no stored dead letter, or none yet.</summary>
    private static DeadLetter LetterOf(PartitionId home, string function, EventRecord record) =>
        new(DeadLetterId.Of(home, function, default), record, IsParked: false);

    private string? ContinueFailed(Commit commit, JobTag tag, DeadLetter letter) =>
        tag.OnFailure is { } next
            ? Continue(
                commit,
                new JobId(tag.Key, letter.Id.Partition),
                letter.Function.Function,
                next,
                FollowUp.PlaceOf(
                    catalog.Current,
                    letter.Function,
                    letter.Record,
                    next,
                    letter.Record.Body.Span
                ),
                FailureMessage.Of(letter),
                letter.Record,
                // A job at or just beyond the limit still reports its failure.
                CascadeLimits.DepthMax + 2
            )
            : null;

    /// <summary>Adds the event of a continuation job to a commit. Returns the id of the new job.</summary>
    private string Continue(
        Commit commit,
        JobId ended,
        string function,
        FunctionAddress target,
        (PartitionId Home, string? Key) place,
        ReadOnlyMemory<byte> payload,
        EventRecord cause,
        int depthMax = CascadeLimits.DepthMax,
        bool isLarge = false
    )
    {
        var tag = new JobTag(NewKey(), User: JobTag.Of(cause)?.User);
        var (from, home) = (ended.Home, place.Home);
        var origin = new JobOrigin(JobOrigin.Continuation, $"{from.App}/{function}", $"{ended}");
        var record = FollowUp.Add(
            commit,
            from,
            target,
            place,
            payload,
            tag.Encode(),
            cause,
            NowMs,
            depthMax,
            origin.Encode(),
            isLarge
        );
        if (home == from)
        {
            Enqueued(commit, home, target.Function, record, tag, dueMs: 0);
        }

        return new JobId(tag.Key, home).ToString();
    }

    /// <summary>Returns the address with the partition that its workflow most likely has today.</summary>
    /// <remarks>A reply is forwarded from a wrong partition, but a pause would hold it there.</remarks>
    /// <param name="caller">The address at the time of the call.</param>
    /// <param name="app">App of the called function or child.</param>
    /// <param name="key">Partition key of the call, which by default is that of its workflow.</param>
    /// <param name="sentMs">Time of the call.</param>
    public ReplyAddress Reachable(ReplyAddress caller, string app, string? key, long sentMs)
    {
        if (
            catalog.Current.Apps.GetValueOrDefault(caller.Workflow.App)
            is not { LayoutGate.Epoch: > 0, Partitions: var layout }
        )
        {
            return caller;
        }

        var isEarlier = layout.Former is [var former, ..] && sentMs <= former.EndedMs;
        var partition =
            isEarlier && layout.IsKeyed && app == caller.Workflow.App && key is { Length: > 0 }
                ? layout.IdOfValue(key).Number
            : caller.Partition >= layout.Count || !layout.IsKeyed
                ? layout.DirectoryOf(caller.Id).Number
            : caller.Partition;
        return caller with { Partition = partition };
    }

    private Job Describe(PartitionId home, string function, EventRecord record, JobTag tag) =>
        new()
        {
            Id = new JobId(tag.Key, home).ToString(),
            Function = new FunctionAddress(home.App, function),
            Attempts = record.Attempt,
            CreatedAt = Time(record.CreatedMs),
            Error = record.LastError is { } error ? JobLimits.Truncate(error) : null,
            StackTrace = record.StackTrace,
            User = tag.User,
            OwnTags = WorkTags.In(record.Context.Baggage),
            Tenant = catalog.Current.TenantOf(home.App, record),
            Details = recorder.Describe(new(home.App, function), record, tag.Details),
        };

    private static DateTimeOffset Time(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms);

    private static byte[] SecretOf(Random random)
    {
        var secret = new byte[32];
        random.NextBytes(secret);
        return secret;
    }
}
