using Waverless.Kv;

namespace Waverless.Flow;

/// <summary>Grants credit. Concurrent requests share a commit. Thread-safe.</summary>
internal sealed class CreditLedger(LimitParts parts)
{
    /// <summary>Number of requests that can wait for the store.</summary>
    private const int QueueMax = 4096;

    private const int RequestsPerCommitMax = 8;

    private readonly Lock _gate = new();
    private readonly Queue<Pending> _queue = new();
    private readonly CreditStore _store = new(parts);
    private bool _isRunning;

    /// <summary>Returns the grants after they are stored.</summary>
    /// <exception cref="StorageException">The ledger cannot be read or written.</exception>
    public async Task<CreditReply> RequestAsync(CreditRequest request)
    {
        var pending = new Pending(request);
        lock (_gate)
        {
            if (_queue.Count >= QueueMax)
            {
                throw new StorageException(
                    StorageError.Unavailable,
                    "Too many requests wait for credit."
                );
            }

            _queue.Enqueue(pending);
            if (!_isRunning)
            {
                _isRunning = true;
                parts.Tasks.Start(RunAsync);
            }
        }

        return await pending.Reply.Task;
    }

    private async Task RunAsync()
    {
        while (TakeBatch() is { Count: > 0 } batch)
        {
            try
            {
                await ServeAsync(batch);
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                _store.Close();
                var error = new StorageException(StorageError.Unavailable, failure.Message);
                batch.ForEach(pending => pending.Reply.TrySetException(error));
            }
        }
    }

    private List<Pending> TakeBatch()
    {
        lock (_gate)
        {
            List<Pending> batch = [];
            while (batch.Count < RequestsPerCommitMax && _queue.TryDequeue(out var next))
            {
                batch.Add(next);
            }

            _isRunning = batch.Count > 0;
            return batch;
        }
    }

    private async Task ServeAsync(List<Pending> batch)
    {
        await _store.OpenAsync(batch.Select(pending => pending.Request.Time));
        List<CreditClaim> recalls = [];
        foreach (var pending in batch)
        {
            foreach (var report in pending.Request.Reports)
            {
                var account = await _store.GetAsync(report.Bucket);
                pending.Grants.Add(account.Apply(pending.Request, report, _store.Now, recalls));
            }
        }

        var decidedAt = _store.Now;
        await _store.SaveAsync();
        var time = new LedgerTime(_store.Term, _store.Now);
        foreach (var pending in batch)
        {
            pending.Reply.SetResult(
                new(time, pending.Grants.ConvertAll(grant => Age(grant, time.Ticks - decidedAt)))
            );
        }

        foreach (var node in recalls.Where(claim => claim.IsRecalled).GroupBy(claim => claim.Node))
        {
            foreach (
                var buckets in node.Select(claim => claim.Report!.Bucket)
                    .Chunk(CreditClient.ReportsMax)
            )
            {
                parts.Peers?.Recall(node.Key, buckets);
            }
        }
    }

    // Without this, each move of credit would lose the duration of a commit.
    private static CreditGrant Age(CreditGrant grant, long by) =>
        grant.Starts.Count == 0
            ? grant
            : grant with
            {
                Starts = [.. grant.Starts.Select(start => start with { At = start.At - by })],
            };

    private sealed class Pending(CreditRequest request)
    {
        public CreditRequest Request => request;

        public List<CreditGrant> Grants { get; } = [];

        public TaskCompletionSource<CreditReply> Reply { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
