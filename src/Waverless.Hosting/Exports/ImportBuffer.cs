using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>The commits that an import has not sent yet. All partitions share one budget.</summary>
internal sealed class ImportBuffer(ScopeStore store)
{
    private const int BytesMax = 4 * 1024 * 1024;

    /// <summary>Commits are small, because the store keeps a buffer for each partition.</summary>
    private const int CommitBytesMax = 128 * 1024;

    private readonly Dictionary<PartitionId, Commit> _commits = [];

    /// <summary>Returns a commit that has room, and is valid until the next call.</summary>
    /// <param name="partition">Partition of the commit.</param>
    /// <param name="isContinued">Whether the next operation belongs to the previous one's revision.</param>
    public async ValueTask<Commit> CommitOfAsync(PartitionId partition, bool isContinued = false)
    {
        if (
            _commits.TryGetValue(partition, out var commit)
            && (store.IsFull(commit) || (!isContinued && commit.EncodedBytes >= CommitBytesMax))
        )
        {
            await FlushAsync(partition);
        }

        while (_commits.Values.Sum(one => one.EncodedBytes) > BytesMax)
        {
            await FlushAsync(_commits.MaxBy(one => one.Value.EncodedBytes).Key);
        }

        return _commits.GetValueOrDefault(partition)
            ?? (_commits[partition] = store.Lockout!.NewCommit());
    }

    public async Task FlushAsync()
    {
        foreach (var partition in _commits.Keys.ToList())
        {
            await FlushAsync(partition);
        }
    }

    /// <summary>Sends the commit of a partition, and returns its revision number.</summary>
    public async Task<ulong> FlushAsync(PartitionId partition)
    {
        _commits.Remove(partition, out var commit);
        commit!.FollowsEvent = true;
        var revision = await store.CommitAsync(partition, commit);
        store.Report();
        return revision;
    }
}
