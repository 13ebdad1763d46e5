using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Sql;
using Waverless.Tenancy;

namespace Waverless.Jobs;

/// <summary>Gives host code access to the jobs of the whole cluster.</summary>
internal sealed class NodeJobs(
    CommitPipeline commits,
    JobQueue queue,
    IWorkOutbox? outbox,
    JobRuns runs,
    OwnerSweeps sweeps,
    NodeReadiness ready
) : WorkSender, IJobs
{
    /// <summary>Age up to which a missing job can be in transit, even with a shorter retention.</summary>
    private const int InTransitMsMin = 10_000;

    /// <summary>Maximum delay before this node detects that a job on another node has ended.</summary>
    private static readonly TimeSpan MaxPollDelay = TimeSpan.FromMilliseconds(250);

    public JobQueue Queue => queue;

    /// <summary>Limits a wait for a job. Receives the wait and a lookup. Set only by the test host.</summary>
    public Func<
        Func<CancellationToken, ValueTask<Job?>>,
        Func<ValueTask<Job?>>,
        CancellationToken,
        ValueTask<Job?>
    >? LimitWait { get; set; }

    public async ValueTask<string> EnqueueAsync(
        string function,
        ReadOnlyMemory<byte> payload = default,
        JobOptions? options = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var context = commits.Contexts.OfHost(Scope);
        var chosen = options ?? JobOptions.Default;
        await commits.OpenAsync(
            ready,
            FunctionAddress.TryParse(function, out var target) ? target.App : null,
            ct
        );
        var id = JobMessage.NewId(
            commits.Catalog,
            queue.Records,
            null,
            function,
            chosen,
            payload,
            sender: context
        );
        var message = JobMessage.Create(id, function, payload.ToArray(), chosen);
        using var streams = chosen.Content is null ? null : new SentStreams();
        await (streams?.ReceiveAsync(commits.Catalog, id.Home.App, message, ct) ?? default);
        var queued = await Queue.EnqueueAsync(message, context, ct);
        return queued.Result.IsCommitted
            ? queued.Id?.ToString()
                ?? throw new KvWriteException(
                    CommitResult.Rejected(
                        CommitRejection.IdempotencyKeyReused,
                        $"The idempotency key was already used for a non-job message to '{function}'."
                    )
                )
            : throw new KvWriteException(queued.Result);
    }

    public string NewId(string function, JobOptions? options = null) =>
        JobMessage
            .NewId(
                commits.Catalog,
                queue.Records,
                null,
                function,
                options ?? JobOptions.Default,
                sender: commits.Contexts.TenantContext
            )
            .ToString();

    public async ValueTask<Job?> FindAsync(string id, CancellationToken ct = default)
    {
        CallerContext.Leave();
        if (!JobId.TryParse(id, out var parsed))
        {
            return null;
        }

        await commits.OpenAsync(ready, parsed.Home.App, ct);
        return (await ReadAsync(parsed, parsed.Home, ct)).Job;
    }

    /// <summary>Reads a status with its revision number and partition. The job can be in transit.</summary>
    /// <exception cref="StorageException">A partition cannot be read.</exception>
    public async ValueTask<(Job? Job, ulong Number, PartitionId Home)> LocateAsync(JobId id)
    {
        await commits.OpenAsync(ready, id.Home.App, CancellationToken.None);
        return await ReadAsync(id, id.Home, CancellationToken.None);
    }

    /// <summary>Reads a status with its partition, and waits for nothing.</summary>
    /// <exception cref="StorageException">A partition cannot be read.</exception>
    public async ValueTask<(Job? Job, PartitionId Home)> FindStoredAsync(JobId id)
    {
        foreach (var home in PlacesOf(id.Home, searches: true))
        {
            if (
                await runs.ReadAsync(id with { Home = home }, CancellationToken.None) is
                ({ } job, _)
            )
            {
                return (job, home);
            }
        }

        return (null, id.Home);
    }

    public ValueTask<Job?> WaitAsync(string id, CancellationToken ct = default)
    {
        using var outside = CallerContext.Suspend();
        if (!JobId.TryParse(id, out var parsed))
        {
            return default;
        }

        var home = parsed.Home;
        async ValueTask<Job?> Find()
        {
            CallerContext.Leave();
            await commits.OpenAsync(ready, parsed.Home.App, ct);
            (var job, _, home) = await ReadAsync(parsed, home, ct);
            return job;
        }

        ValueTask<Job?> Wait(CancellationToken token) =>
            runs.WaitAsync(parsed, Find, static job => job.HasEnded, MaxPollDelay, token);
        return LimitWait?.Invoke(Wait, Find, ct) ?? Wait(ct);
    }

    public async ValueTask<JobPage> ListAsync(
        JobQuery? query = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        var wanted = query ?? new JobQuery();
        ArgumentOutOfRangeException.ThrowIfLessThan(wanted.Limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(wanted.Limit, JobQuery.PageMax);
        if (wanted.After is { } after && !JobId.IsKey(after))
        {
            throw InvalidCursor.ToException(
                $"'{after}' is not a valid page token; expected the 'next' value of an earlier page."
            );
        }

        await commits.OpenAsync(ready, wanted.App, ct);
        return await commits.Lockouts.ReadWholeAsync(
            wanted.App,
            AmbientTenant.As(commits.Contexts.Tenants?.IdType).Key,
            () => new JobScan(commits.Engine, wanted).ReadAsync(commits.Catalog, ct)
        );
    }

    public ValueTask<bool> CancelAsync(string id, CancellationToken ct = default) =>
        CancelAsync(id, onlyIfWaiting: false, ct);

    public async ValueTask<bool> CancelAsync(string id, bool onlyIfWaiting, CancellationToken ct)
    {
        CallerContext.Leave();
        if (!JobId.TryParse(id, out var parsed))
        {
            return false;
        }

        await commits.OpenAsync(ready, parsed.Home.App, ct);
        while (true)
        {
            var (job, number, home) = await ReadAsync(parsed, parsed.Home, ct);
            parsed = parsed with { Home = home };
            if (
                job is null or { HasEnded: true }
                || (onlyIfWaiting && job.State != JobState.Waiting)
            )
            {
                return false;
            }

            if (number == 0)
            {
                throw OutboxEntry.Waiting($"The job '{id}'");
            }

            var isRunning = job.State == JobState.Running;
            var changed = isRunning
                ? job with
                {
                    IsCancelling = true,
                }
                : job with
                {
                    State = JobState.Cancelled,
                    StartedAt = null,
                    EndedAt = commits.Now,
                };
            var result = await runs.ChangeAsync(parsed, number, changed, ct);
            if (result.IsCommitted)
            {
                runs.Cancel(parsed);
                runs.NotifyChanged(parsed);
                if (!isRunning)
                {
                    await RemoveEventAsync(parsed, job, number, result.Revision.Number);
                }

                return true;
            }

            if (result.Code == FailureCode.Repartitioned)
            {
                await runs.Tasks.DelayAsync(JobRuns.FirstPollDelay).OrCancelledAsync(ct);
                await commits.OpenAsync(ready, home.App, ct);
            }
            else if (result.Status != CommitStatus.ConditionFailed)
            {
                throw new KvWriteException(result);
            }
        }
    }

    /// <summary>
    /// Frees the quota of a cancelled job. Its event can be in transit, or on another node.
    /// </summary>
    private async ValueTask RemoveEventAsync(JobId id, Job job, ulong enqueued, ulong cancelled)
    {
        try
        {
            await new Poll(runs.Tasks.Delays, Backoff.From(JobRuns.FirstPollDelay / 4))
            {
                AttemptsMax = 6,
            }.UntilAsync(async () =>
            {
                await sweeps.RunAsync(
                    JobRecords.SweepOf(id, job.Function.Function, job.DueAt, enqueued)
                );
                return (await runs.ReadAsync(id, CancellationToken.None)).Number != cancelled;
            });
        }
        catch (StorageException failure)
        {
            runs.Tasks.Health.Fail(QueueWork.Sweep, id.Home.App, failure.Message);
        }
    }

    /// <summary>
    /// Reads the status of a job. If a recently created job is not found, waits briefly, because the job
    /// may still be in transit from another partition. The number is 0 for a job in the outbox.
    /// </summary>
    private async ValueTask<(Job? Job, ulong Number, PartitionId Home)> ReadAsync(
        JobId id,
        PartitionId likely,
        CancellationToken ct
    )
    {
        for (var polls = 0; ; polls++)
        {
            var isLast =
                !MayBeInTransit(commits.NowMs - id.CreatedMs)
                || polls * JobRuns.FirstPollDelay >= JobLimits.ArrivalTimeout;
            StorageException? unavailable = null;
            foreach (var home in PlacesOf(likely, searches: isLast || int.IsPow2(polls + 1)))
            {
                try
                {
                    if (await runs.ReadAsync(id with { Home = home }, ct) is ({ } job, var number))
                    {
                        if (job.HasEnded)
                        {
                            await commits.Queues.WaitForDeliveryAsync(home, number);
                        }

                        return (job with { Id = id.ToString() }, number, home);
                    }
                }
                catch (StorageException failure)
                    when (home != likely && failure.Error == StorageError.Unavailable)
                {
                    unavailable = failure;
                }
            }

            if (polls == 0 && outbox is not null)
            {
                var read = new Commit();
                read.RequireAbsent(JobRecords.StoreKeyOf(id.Key), KeyArea.System);
                if (await outbox.DeliverAsync(id.Key, likely, read, ct) is not { } entry)
                {
                    continue;
                }

                var waiting = new Job
                {
                    Id = id.ToString(),
                    Function = entry.Message.Target,
                    User = entry.Message.Sender?.Value.Baggage.Owner,
                    Tenant = entry
                        .Message.Bind(commits.Catalog, entry.App, null)
                        .ContextWith(commits.Catalog, entry.App, default)
                        .Baggage.Tenant,
                    OwnTags = WorkTags.In(
                        entry.Message.BaggageWith(entry.Message.Sender?.Value.Baggage ?? default)
                    ),
                    Details = JobRecorder.WithPayload(
                        JobDetails.None,
                        entry.Message.Payload,
                        entry.Message.Options.Content?.Length
                    ),
                    State = JobState.Waiting,
                    CreatedAt = DateTimeOffset.FromUnixTimeMilliseconds(id.CreatedMs),
                };
                return (waiting, 0, likely);
            }

            if (isLast)
            {
                return unavailable is null ? (null, 0, likely) : throw unavailable;
            }

            await runs.Tasks.DelayAsync(JobRuns.FirstPollDelay).OrCancelledAsync(ct);
        }
    }

    // A function can create the id long before it commits.
    private bool MayBeInTransit(long ageMs) =>
        ageMs is >= 0 and < InTransitMsMin
        || Math.Abs(ageMs) < runs.Records.Retention.TotalMilliseconds;

    /// <summary>
    /// Returns the partitions in which to look for a job. Its id names the wrong partition if the job was
    /// repartitioned, or if the id was created before the job's partition key was known.
    /// </summary>
    private IEnumerable<PartitionId> PlacesOf(PartitionId likely, bool searches) =>
        searches
        && commits.Catalog.Apps.GetValueOrDefault(likely.App)?.Partitions is { } layout
        && (layout.IsKeyed || layout.HasChanged)
            ? Enumerable
                .Range(0, JobScan.PartitionsOf(layout))
                .Select(number => layout.IdOf(number))
                .Prepend(likely)
                .Distinct()
            : [likely];
}
