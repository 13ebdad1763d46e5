using System.Buffers;
using System.Collections.Concurrent;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Jobs;

/// <summary>Starts the attempts of jobs and cancels those that are running.</summary>
/// <param name="engine">The store.</param>
/// <param name="system">Commits the status of jobs.</param>
/// <param name="records">Writes the status of jobs.</param>
/// <param name="tasks">Runs background work.</param>
/// <param name="isShared">Whether other nodes can cancel jobs of this node.</param>
internal sealed class JobRuns(
    IStorageEngine engine,
    SystemCommits system,
    JobRecords records,
    BackgroundTasks tasks,
    bool isShared
)
{
    /// <summary>
    /// Initial delay between polls of a job's status. While a caller waits for a job to end, the delay
    /// doubles after each poll, up to a maximum.
    /// </summary>
    public static readonly TimeSpan FirstPollDelay = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<JobId, JobRun> _runs = new();
    private readonly ConcurrentDictionary<JobId, TaskCompletionSource> _changes = new();
    private int _isWatching;
    private volatile bool _isDrained;

    public JobRecords Records => records;

    public BackgroundTasks Tasks => tasks;

    /// <summary>Null if the host has no tenants.</summary>
    public TenantRuns? Tenants { get; init; }

    /// <summary>Fails the waits for unfinished work, which would keep the host from stopping.</summary>
    public void EndWaits() => _isDrained = true;

    /// <summary>
    /// Records the start of an attempt. If the job was already cancelled, returns a cancelled attempt.
    /// </summary>
    public async ValueTask<JobRun> BeginAsync(FunctionLane lane, PendingEvent pending, JobTag tag)
    {
        var id = new JobId(tag.Key, lane.Partition.Id);
        var run = NewRun(id, lane.Partition.Ownership.Token);
        _runs[id] = run;

        // An attempt that no other node has accepted starts again on this node.
        var continues = pending.JobRun is not null && pending.Reruns is null;
        while (!lane.Partition.Ownership.HasEnded)
        {
            var (job, number) = await ReadAsync(id, CancellationToken.None);
            if (job is { State: JobState.Cancelled } or { IsCancelling: true })
            {
                run.Cancel();
                return run;
            }

            var commit = new Commit();
            Require(commit, tag.Key, number);
            if (job is null or { HasEnded: true })
            {
                // The job may have moved, or ended with a commit whose result was lost. Nothing would then
                // end a new status.
                commit.RequireEvent(
                    System.Text.Encoding.UTF8.GetBytes(lane.Function),
                    pending.State,
                    pending.Position
                );
            }

            pending.Continue(job);
            records.Recorder.Begin(pending, run.StartedAt, continues);
            run.Details = pending.Job!.Details;
            records.Started(commit, lane.Partition.Id, lane.Function, pending, pending.Job!);
            var result = await system.CommitAsync(id.Home, commit, CancellationToken.None);
            if (result.Status != CommitStatus.ConditionFailed || result.FailedCondition > 0)
            {
                // If the store is full, the job runs nevertheless, and its status is written later.
                break;
            }
        }

        Watch();
        return run;
    }

    /// <summary>Watches for the cancellation of a job that this node runs for another node.</summary>
    public async ValueTask<JobRun> BeginRemoteAsync(JobId id, CancellationToken ends)
    {
        var job = await TryReadAsync(id);
        var run = _runs[id] = NewRun(id, ends);
        run.Details = job?.Details;
        if (job is { IsCancelling: true })
        {
            run.Cancel();
        }

        Watch();
        return run;
    }

    /// <summary>Returns whether an erasure can cancel an event: a job, a workflow, or its call.</summary>
    public bool IsErasable(PendingEvent pending, DeployedFunction function) =>
        Tenants is not null && (pending.Job is not null || function.Manifest.IsWorkflow);

    /// <summary>Lets the erasure of a tenant cancel an attempt, until the attempt ends.</summary>
    public void BindToTenant(PendingEvent pending, string? tenant, CancellationToken ends)
    {
        if (pending.Job is not { Caller: null })
        {
            // Only a job has begun a run for this attempt.
            pending.Run = null;
        }

        if (tenant is not null)
        {
            pending.Run ??= NewRun(default, ends);
            Tenants!.Add(pending.JobRun!, tenant);
        }
    }

    /// <summary>Waits until a job or workflow has ended, and returns its status.</summary>
    /// <param name="id">Id that is passed to <see cref="NotifyChanged"/> when the status changes.</param>
    /// <param name="read">Reads the status. Returns null if there is none, which ends the wait.</param>
    /// <param name="hasEnded">Returns whether a status is final.</param>
    /// <param name="longestPause">Maximum time between two reads of the status.</param>
    /// <param name="ct">Cancels the wait.</param>
    public async ValueTask<T?> WaitAsync<T>(
        JobId id,
        Func<ValueTask<T?>> read,
        Func<T, bool> hasEnded,
        TimeSpan longestPause,
        CancellationToken ct
    )
        where T : class
    {
        try
        {
            var delays = new Backoff(FirstPollDelay, longestPause);
            for (var reads = 1L; ; reads++)
            {
                // The task completes only for changes that are made on this node, so the loop also
                // polls the status.
                var changed = _changes
                    .GetOrAdd(SignalOf(id), static _ => new TaskCompletionSource())
                    .Task;
                var isDrained = _isDrained;
                var status = await read();
                if (status is null || hasEnded(status))
                {
                    return status;
                }

                if (isDrained)
                {
                    throw new StorageException(
                        StorageError.Closed,
                        $"The work in app '{id.Home.App}' has not ended, and this host is stopping. The work "
                            + "stays stored. Wait for it after the next start, or on another host."
                    );
                }

                await changed
                    .EndsWithinAsync(delays.After(reads), tasks.Delays, CancellationToken.None)
                    .OrCancelledAsync(ct);
            }
        }
        finally
        {
            // Remove the id from _changes. Other callers that wait for the same id then read the
            // status and wait again.
            NotifyChanged(id);
        }
    }

    /// <summary>Resumes the callers that wait for a job, so that they read its status.</summary>
    public void NotifyChanged(JobId id)
    {
        if (_changes.TryRemove(SignalOf(id), out var waiting))
        {
            // SetResult can run the waiting callers' continuations synchronously. Call it in the
            // background, so that they do not block the event's lane.
            tasks.Start(() =>
            {
                waiting.SetResult();
                return Task.CompletedTask;
            });
        }
    }

    /// <summary>
    /// Saves the latest progress of a job in memory, so that the job's final commit can include it. Has no
    /// effect if another node owns the job's event.
    /// </summary>
    public void Report(JobId id, (double Value, string? Text) progress)
    {
        if (_runs.TryGetValue(id, out var run))
        {
            run.Progress = progress;
        }
    }

    /// <summary>Cancels a job that this node runs. Has no effect for other jobs.</summary>
    public void Cancel(JobId id)
    {
        if (_runs.TryGetValue(id, out var run))
        {
            run.Cancel();
        }
    }

    /// <summary>
    /// Reads the status of a job, and the revision number of the record. Null and 0 if there is none.
    /// </summary>
    public async ValueTask<(Job? Job, ulong Number)> ReadAsync(JobId id, CancellationToken ct)
    {
        var into = new ArrayBufferWriter<byte>();
        var key = new KvKey(JobRecords.StoreKeyOf(id.Key));
        var read = await engine.GetAsync(id.Home, key, ReadOptions.System, into, ct);
        return read.Found ? (JobJson.Read(id, into.WrittenMemory), read.Number) : default;
    }

    /// <summary>
    /// Writes the status of a job. The commit's condition fails if the stored status has changed since it
    /// was read.
    /// </summary>
    public async ValueTask<CommitResult> ChangeAsync(
        JobId id,
        ulong number,
        Job job,
        CancellationToken ct
    )
    {
        var commit = new Commit { MayUseReserve = job.IsCancelling || job.HasEnded };
        Require(commit, id.Key, number);

        // Even a cancelled job must keep its status while its event exists.
        commit.Put(JobRecords.StoreKeyOf(id.Key), JobJson.Write(job), KeyArea.System);
        var sweep = JobRecords.SweepOf(id, job.Function.Function, job.DueAt);
        if (job.IsCancelling)
        {
            sweep.AddTo(commit);
        }
        else if (job.HasEnded)
        {
            // The caller awaits the first sweep, so only the expiry of this record starts one.
            commit.PutUntil(
                sweep.Key,
                default,
                records.NowMs + SweepRequest.LifetimeMs,
                KeyArea.System
            );
        }

        return await system.CommitAsync(id.Home, commit, ct);
    }

    /// <summary>Adds tags to a status, and returns all its tags. Null if the job has ended.</summary>
    public async ValueTask<WorkTags?> AddTagsAsync(JobId id, WorkTags added)
    {
        while (await ReadAsync(id, CancellationToken.None) is ({ HasEnded: false } job, var number))
        {
            var all = job.OwnTags.Add(added.Items);
            if (all == job.OwnTags)
            {
                _runs.GetValueOrDefault(id)?.Tags = all;
                return all;
            }

            var result = await ChangeAsync(
                id,
                number,
                job with
                {
                    OwnTags = all,
                },
                CancellationToken.None
            );
            if (result.Status is not (CommitStatus.Committed or CommitStatus.ConditionFailed))
            {
                throw CommitFailures.ToException(
                    result,
                    $"The job '{id}' was not tagged: {result.Reason}"
                );
            }
        }

        return null;
    }

    private JobRun NewRun(JobId id, CancellationToken ends) =>
        new(records.Now, ends)
        {
            Unregister = run =>
            {
                _runs.TryRemove(KeyValuePair.Create(id, run));
                Tenants?.Remove(run);
            },
        };

    // A job or workflow can be in another partition than its id suggests.
    private static JobId SignalOf(JobId id) => id with { Home = new PartitionId(id.Home.App, 0) };

    private static void Require(Commit commit, string key, ulong number)
    {
        var stored = JobRecords.StoreKeyOf(key);
        if (number == 0)
        {
            commit.RequireAbsent(stored, KeyArea.System);
        }
        else
        {
            commit.RequireRevision(stored, number, KeyArea.System);
        }
    }

    /// <summary>
    /// Starts polling the running jobs for cancellations that were requested on other nodes.
    /// </summary>
    private void Watch()
    {
        if (isShared && Interlocked.Exchange(ref _isWatching, 1) == 0)
        {
            tasks.Start(WatchAsync);
        }
    }

    private async Task WatchAsync()
    {
        await new BackgroundLoop(tasks.Delays, JobLimits.CancelInterval)
        {
            IsDelayed = true,
        }.RunAsync(async () =>
        {
            foreach (var (id, run) in _runs)
            {
                if (!run.IsCancelled && await TryReadAsync(id) is { IsCancelling: true })
                {
                    run.Cancel();
                }
            }

            return _runs.IsEmpty || tasks.IsStopping ? Round.Done : Round.Later;
        });

        Interlocked.Exchange(ref _isWatching, 0);
        if (!_runs.IsEmpty && !tasks.IsStopping)
        {
            Watch();
        }
    }

    private async ValueTask<Job?> TryReadAsync(JobId id)
    {
        try
        {
            return (await ReadAsync(id, CancellationToken.None)).Job;
        }
        catch (StorageException)
        {
            // The partition is moving to another node. Try again later.
            return null;
        }
    }
}
