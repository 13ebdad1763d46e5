using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Deletes expired keys and triggers the functions that handle the expiry of keys.
/// </summary>
internal sealed class KeyExpiry(DeadlineParts parts)
{
    /// <summary>
    /// Deletes expired keys in one commit. Returns false if the commit was rejected and must be
    /// retried later.
    /// </summary>
    public async ValueTask<bool> ExpireAsync(PartitionId partition, IReadOnlyList<ExpiringKey> keys)
    {
        if (!parts.Backlog.HasRoomForDeadlines(partition.App))
        {
            return false;
        }

        var commit = new Commit();
        foreach (var key in keys)
        {
            commit.Expire(key.Key.Span, key.Number, key.DeadlineMs, key.Area);
            foreach (var kind in parts.Catalog.Plugins.Of<IRenewableKind>())
            {
                if (
                    key.Area == KeyArea.System
                    && key.Key.Span.StartsWith(kind.Prefix.Span)
                    && await kind.RenewAsync(partition, key.Key) is { } deadlineMs
                )
                {
                    commit.PutUntil(key.Key.Span, default, deadlineMs, KeyArea.System);
                }
            }
        }

        // The clock may have been set back since the keys were found to be expired. Make sure that
        // the commit's timestamp is not earlier than any key's deadline.
        commit.Stamp(default, keys.Max(key => key.DeadlineMs), 0);

        // The commit contains the keys of many tenants, so the quota of one must not refuse it.
        var result = await parts.Commits.CommitAsync(
            partition.App,
            partition,
            commit,
            new(null, default, new() { FollowsEvent = true }),
            CancellationToken.None
        );
        if (!result.IsCommitted && result.Code != FailureCode.Repartitioned)
        {
            Log.ExpiryRefused(parts.Logger, partition, result.Reason);
        }

        foreach (var key in keys.Where(key => result.IsCommitted && key.Area == KeyArea.System))
        {
            parts.Sweeps.Start(
                SweepRequest.Of(key.Key.Span, default),
                partition,
                result.Revision.Number
            );
        }

        Failpoints.Hit(Failpoint.KeysExpired);
        return result.IsCommitted;
    }
}
