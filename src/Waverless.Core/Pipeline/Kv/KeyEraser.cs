namespace Waverless.Kv;

/// <summary>Removes the earlier values of deleted keys from the change log.</summary>
internal static class KeyEraser
{
    /// <summary>Number of change log entries that are rewritten in one step.</summary>
    private const int CommitsPerStep = 512;

    /// <summary>
    /// Maximum number of commits to search, going backwards from the key's deletion. A change log
    /// holds fewer commits than this.
    /// </summary>
    private const int CommitsMax = 128 * 1024;

    /// <summary>Removes the values that a key had before a revision.</summary>
    /// <returns>The result of the first commit that failed. Null if there is none.</returns>
    public static async ValueTask<CommitResult?> EraseAsync(
        CommitPipeline commits,
        PartitionId partition,
        KvKey key,
        ulong until,
        CancellationToken ct
    )
    {
        var commit = new Commit();
        for (var after = until - Math.Min(until, CommitsMax); after < until; )
        {
            var next = Math.Min(after + CommitsPerStep, until);
            commit.Clear();
            commit.EraseHistory(key.Span, after, next);
            var result = await commits.CommitAsync(partition.App, partition, commit, default, ct);
            if (!result.IsCommitted)
            {
                return result;
            }

            after = next;
        }

        return null;
    }
}
