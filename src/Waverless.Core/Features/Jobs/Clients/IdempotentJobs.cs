using Waverless.Invocations;
using Waverless.Invocations.Idempotency;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Serialization;

namespace Waverless.Jobs;

/// <summary>Enqueues the jobs of a run that have idempotency keys.</summary>
internal sealed class IdempotentJobs(InvocationRun run, JobQueue queue)
{
    // The position of each job among the transaction's messages, by the record of its key.
    private readonly Dictionary<KvKey, (int Index, Message Job)> _buffered = [];

    public static IdempotentJobs Of(InvocationRun run) =>
        run.Find<IdempotentJobs>()
        ?? run.Attach(new IdempotentJobs(run, run.Catalog.Plugins.Find<JobResults>()!.Queue));

    /// <summary>Enqueues a job, and returns the id of the first job with its key.</summary>
    public async ValueTask<string> EnqueueAsync(Message job, CancellationToken ct)
    {
        var context = run.Outgoing();
        await new InvocationWrites(run).ReceiveAsync(job, ct);
        job = job.Bind(run.Catalog, run.Call.Address.App, run.Call.PartitionKey, context);
        job = IdempotentSends.WithTenant(
            run.Commits.Contexts,
            run.Catalog,
            run.Call.Address.App,
            job,
            context
        );
        job = job with { SenderSpelling = KeySpellings.OtherOf(run.Call) };
        var batch = new KvBatch();
        batch.Add(job with { IsUndeclared = run.IsNested });
        OutgoingMessages.Validate(
            run.Catalog,
            run.Function,
            batch,
            0,
            run.Call.PartitionKey,
            run.Commits.Limits,
            run.TenantContext
        );
        try
        {
            return run.IsAtomic
                ? await BufferAsync(job, batch, ct)
                : IdOf(await queue.EnqueueAsync(job, context, ct), job);
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }
    }

    private async ValueTask<string> BufferAsync(Message job, KvBatch batch, CancellationToken ct)
    {
        var home = run.Call.Home;
        if (job.PartitionIn(run.Catalog, job.Target.App) != home)
        {
            throw new ArgumentException(
                $"'{run.Call.Address}' cannot enqueue a job of '{job.Target}' with an idempotency key, "
                    + "because the job is in another partition, where the id of an earlier job could change "
                    + "before the commit. Send a message with the key, or use IJobs.OutsideTransaction()."
            );
        }

        var (record, writes) = (queue.RecordOf(job), run.EnsureTransaction().Writes);
        var name = run.Catalog.CurrentOf(job.Target).Function;
        var key = new KvKey(IdempotencyScope.WithFunction(record, name));

        // A failed event of a batch removes its messages.
        if (
            writes.HasWrites
            && _buffered.TryGetValue(key, out var first)
            && writes.Messages.ElementAtOrDefault(first.Index)?.Job == first.Job.Job
        )
        {
            return ScriptMarks
                .IdentityOf(first.Job.Identity)
                .SequenceEqual(ScriptMarks.IdentityOf(job.Identity))
                ? $"{new JobId(first.Job.Job!.Key, home)}"
                : throw Reused(job);
        }

        if (await queue.FindAsync(job, ct) is { } earlier)
        {
            return IdOf(earlier, job);
        }

        var id = new JobId(job.Job!.Key, home);
        queue.Claim(batch.Commit, record, id);
        _buffered[key] = (writes.Messages.Count, job);
        await new InvocationWrites(run).CommitAsync(batch, ct);
        return $"{id}";
    }

    private static string IdOf(QueuedJob queued, Message job) =>
        queued.Result.IsCommitted
            ? queued.Id?.ToString() ?? throw Reused(job)
            : throw CommitFailures.ToException(
                queued.Result,
                $"A job of '{job.Target}' was not enqueued. {queued.Result.Reason}"
            );

    private static InvocationRefusedException Reused(Message job) =>
        new(
            InvocationStatus.IdempotencyKeyRefused,
            $"The idempotency key was already used for another payload or a message to '{job.Target}'."
        );
}
