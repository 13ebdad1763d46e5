using Waverless.Binary;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Outputs;

/// <summary>Stores the chunks of one attempt, each exactly once. The first fences earlier attempts.</summary>
internal sealed class OutputCommits(
    InvocationRun run,
    JobRuns jobs,
    string appName,
    OutputAddress address,
    long step,
    ulong writer
)
{
    private static readonly Backoff Delays = new(
        TimeSpan.FromMilliseconds(2),
        TimeSpan.FromSeconds(1)
    );
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(10);

    private uint _stored;

    /// <summary>Repeats a request while the output's partition is unavailable.</summary>
    public static Poll RetriesOf(JobRuns jobs) =>
        new(jobs.Tasks.Delays, Delays) { Timeout = RetryTimeout };

    /// <summary>Stores a chunk. A chunk without texts resets the items of this attempt.</summary>
    /// <exception cref="InvocationRefusedException">The chunk may not be stored.</exception>
    public async Task AppendAsync(List<string> texts, int bytes)
    {
        var result = await RetriesOf(jobs)
            .RepeatAsync(
                () => TryAppendAsync(texts, bytes),
                one =>
                    one
                        is not (
                            { Status: CommitStatus.Unknown }
                            or { Rejection: CommitRejection.Unavailable }
                        )
            );
        if (!result.IsCommitted)
        {
            throw CommitFailures.ToException(
                result,
                $"The output of '{run.Call.Address}' was not stored: {result.Reason}"
            );
        }

        _stored++;
    }

    private static (ulong, uint) Decode(KvEntry? pair) =>
        pair is { } found
            ? BinaryFields.Read(found.Value, reader => (reader.ReadUInt64(), reader.ReadUInt32()))
            : default;

    private static byte[] Encode(ulong value, uint count) =>
        BinaryFields.Write(fields =>
        {
            fields.Write(value);
            fields.Write(count);
        });

    private async ValueTask<CommitResult> TryAppendAsync(List<string> texts, int bytes)
    {
        try
        {
            CommitResult result;
            do
            {
                // The first condition fails if a parallel step has appended.
                result = await CommitAsync(texts, bytes);
            } while (result is { Status: CommitStatus.ConditionFailed, FailedCondition: 0 });

            return result.Status == CommitStatus.ConditionFailed
                ? throw OutputWriter.Ended(run.Call)
                : result;
        }
        catch (StorageException failure) when (failure.Error == StorageError.Unavailable)
        {
            return CommitResult.Rejected(CommitRejection.Unavailable, failure.Message);
        }
    }

    private async ValueTask<CommitResult> CommitAsync(List<string> texts, int bytes)
    {
        // The output can be in another partition than the hot key from which it was computed.
        await (run.Transaction?.ConfirmAsync() ?? default);
        run.ThrowIfDeleted();
        var ownership = run.Attempt.Lane?.Partition.Ownership;
        if (run.HasEnded || ownership is { HasEnded: true })
        {
            throw OutputWriter.Ended(run.Call);
        }

        var isOwnApp = appName == run.Call.Address.App;
        var app =
            run.Commits.Catalog.Apps.GetValueOrDefault(appName)
            ?? (isOwnApp ? run.Function.App : throw OutputWriter.Ended(run.Call));
        var store = new RecordReader(run.Commits.Engine, address.HomeIn(app.Partitions));
        var head = await store.ReadEntryAsync(address.Head);
        var (total, count) = Decode(head);
        var (current, chunks) = Decode(await store.ReadEntryAsync(address.WriterOf(step)));
        var discards = texts is [];
        if (discards ? current != writer : current == writer && chunks > _stored)
        {
            return CommitResult.Committed(default);
        }

        if (current != writer && (_stored > 0 || await IsOutdatedJobAsync()))
        {
            throw OutputWriter.Ended(run.Call);
        }

        if ((total += (ulong)bytes) > OutputWriter.OutputBytesMax)
        {
            throw OutputWriter.Full(run);
        }

        var commit = new Commit();
        if (head is { } read)
        {
            commit.RequireRevision(address.Head, read.Number, KeyArea.System);
        }
        else
        {
            commit.RequireAbsent(address.Head, KeyArea.System);
        }

        if (store.Home == run.Call.Home)
        {
            commit.Ownership = ownership;
            run.AppendClaims(commit);
        }

        var resets = discards || (chunks > 0 && current != writer);
        var chunk = new OutputChunk(
            count,
            writer,
            run.Call.Attempt,
            step,
            resets,
            texts,
            run.IsAtomic
        );
        commit.Put(address.ChunkOf(chunk.Last), chunk.Encode(), KeyArea.System);
        commit.Put(address.Head, Encode(total, chunk.Last), KeyArea.System);
        commit.Put(
            address.WriterOf(step),
            discards ? Encode(0, 0) : Encode(writer, _stored + 1),
            KeyArea.System
        );

        // The deletion removes the earlier deadline. The new one makes the store announce the commit.
        commit.Delete(address.Lease, KeyArea.System);
        commit.PutFor(
            address.Lease,
            default,
            (long)jobs.Records.Retention.TotalMilliseconds,
            KeyArea.System
        );
        if (!discards)
        {
            OutputQuotas.AddTo(commit, app, address);
        }

        if (isOwnApp)
        {
            run.RequireOpen(commit);
        }
        else if (
            run.Commits.SystemCommits.Guard(
                commit,
                run.Commits.Catalog,
                appName,
                address.Tenant,
                began: run.Commits.Lockouts.Version
            ) is
            { } closed
        )
        {
            return closed;
        }

        return await run.Commits.CommitQuietlyAsync(store.Home, commit, CancellationToken.None);
    }

    private async ValueTask<bool> IsOutdatedJobAsync() =>
        step == 0
        && (await jobs.ReadAsync(new(address.Id, run.Call.Home), CancellationToken.None)).Job
            is { } job
        && (job.HasEnded || job.Attempts > run.Call.Attempt);
}
