using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Nodes;

namespace Waverless.Storage.Postgres.Tables;

/// <summary>Writes the changes of this node's partitions to one table. Thread-safe.</summary>
/// <remarks>
/// A partition is compared with its rows whenever its feed may not describe the difference: after a load, a
/// failure, dropped changes or a change of the layout. Nothing depends on the change log.
/// </remarks>
internal sealed class TableFollower(EntityTable table, TableStore store)
{
    private const int WriteIntervalMs = 200;
    private const int RetryDelayMs = 1_000;

    /// <summary>Interval at which idle partitions renew their position, and the lag is read.</summary>
    private const int HeartbeatIntervalMs = 2_000;

    private static readonly TimeSpan LagMax = TimeSpan.FromMinutes(1);

    private readonly StrongBox<long> _bytes = new();

    // Only the loop uses the cursors. A feed without a cursor needs a comparison.
    private readonly Dictionary<TableFeed, Cursor> _cursors = [];
    private ImmutableList<TableFeed> _feeds = [];
    private volatile TaskCompletionSource _wake = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private IReadOnlyList<PartitionRule> _rules = [];
    private CommitPipeline _commits = null!;
    private string? _failure;
    private long _writeAt;
    private long _heartbeatAt;

    public EntityTable Table => table;

    /// <summary>Lag of the whole table at the last heartbeat.</summary>
    public TimeSpan Lag { get; private set; }

    public TableFeed Follow(PartitionCopy copy)
    {
        var feed = new TableFeed(table, copy, _bytes);
        ImmutableInterlocked.Update(ref _feeds, feeds => feeds.Add(feed));
        return feed;
    }

    /// <summary>Starts the next write without a delay.</summary>
    public void Wake() => _wake.TrySetResult();

    /// <summary>Waits for one attempt to write the commits of this node.</summary>
    public Task FlushAsync()
    {
        var written = Task.WhenAll(_feeds.Select(feed => feed.WaitAsync(feed.Revision)));
        Wake();
        return written;
    }

    public async Task RunAsync(Node node, CancellationToken ct)
    {
        _commits = node.Commits;
        while (!ct.IsCancellationRequested)
        {
            (_wake, _failure) = (new(TaskCreationOptions.RunContinuationsAsynchronously), null);
            if (node.Catalog.Current.Apps.TryGetValue(table.App, out var app))
            {
                _rules = app.Partitions.Rules;
            }

            await WriteAsync(node.Health);
            foreach (
                var feed in _feeds.Where(feed => feed.Copy.IsOpen && !_cursors.ContainsKey(feed))
            )
            {
                await CompareAsync(feed, node.Health);
            }

            if (_failure is null && Lag <= LagMax)
            {
                node.Health.Clear(PostgresWork.EntityTable, table.Name);
            }

            var delay = TimeSpan.FromMilliseconds(
                _failure is null ? WriteIntervalMs : RetryDelayMs
            );
            await _wake
                .Task.WaitAsync(delay, ct)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task CompareAsync(TableFeed feed, BackgroundHealth health)
    {
        try
        {
            var (claim, hidden) = await store.ClaimAsync(feed.Copy.Head);
            var converter = new RowConverter(
                table,
                SensitiveFields.Of([.. table.Hidden, .. hidden]),
                _rules
            );

            // The snapshots of the comparison contain all changes up to here.
            feed.Take();
            Cursor cursor;
            using (var snapshot = feed.Copy.Read())
            {
                _cursors[feed] = cursor = new(claim, converter, snapshot.Fence);
            }

            var began = _commits.Lockouts.Version;
            var comparison = new TableComparison(store, feed.Copy, claim)
            {
                Skips = key =>
                {
                    var isHeld = IsHeld(key, began);
                    cursor.SkippedAt ??= isHeld ? began : null;
                    return isHeld;
                },
            };
            await comparison.FillAsync(
                table,
                converter,
                () => Environment.TickCount64 >= _writeAt ? WriteAsync(health) : Task.CompletedTask
            );
            cursor.IsFilled = true;
            Wake();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Fail([feed], e, health);
        }
    }

    /// <summary>Writes the changes of all partitions in one transaction.</summary>
    private async Task WriteAsync(BackgroundHealth health)
    {
        foreach (var closed in _feeds.Where(feed => feed.Copy.IsClosed))
        {
            Reset(closed);
            ImmutableInterlocked.Update(ref _feeds, feeds => feeds.Remove(closed));
        }

        var isHeartbeat = Environment.TickCount64 >= _heartbeatAt;
        var due = _cursors
            .Where(one =>
                isHeartbeat
                || one.Key.HasWaits
                || (long)one.Key.Revision != one.Value.Claim.Revision
            )
            .ToList();
        try
        {
            if (due.Count > 0)
            {
                await store.CommitAsync(
                    due.ConvertAll(one => (one.Value.Claim, TakeRows(one.Key, one.Value)))
                );
            }

            foreach (var (feed, cursor) in due)
            {
                if (cursor.Claim.IsLost)
                {
                    Reset(feed);
                }
                else if (cursor.Written is { } revision)
                {
                    feed.EndWaits(revision, failure: null);
                }
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Fail(due.Select(one => one.Key), e, health);
        }

        _writeAt = Environment.TickCount64 + WriteIntervalMs;
        if (isHeartbeat)
        {
            _heartbeatAt = Environment.TickCount64 + HeartbeatIntervalMs;
            await ReadLagAsync(health);
        }
    }

    private List<TableRow> TakeRows(TableFeed feed, Cursor cursor)
    {
        (cursor.Written, cursor.Claim.Revision) = (null, null);
        var began = _commits.Lockouts.Version;
        var (changes, revision) = feed.Take();
        try
        {
            using var snapshot = feed.Copy.Read();
            if (
                changes is not null
                && (
                    cursor.SkippedAt is null
                    || (cursor.SkippedAt == began && !_commits.IsRemoved(table.App))
                )
                && snapshot.Fence == cursor.Fence
                && _rules.SequenceEqual(cursor.Converter.Rules)
            )
            {
                cursor.Written = cursor.IsFilled ? revision : null;
                var held = changes.Where(change => IsHeld(change.Key, began)).ToList();
                foreach (var (key, value) in held)
                {
                    changes.Remove(key);
                    feed.PutBack(key, value);
                }

                // While this partition is closed, others can already have the next layout.
                cursor.Claim.Revision =
                    cursor.Fence is { Phase: FencePhase.Closed }
                    || held.Count > 0
                    || cursor.SkippedAt is not null
                        ? null
                        : (long?)cursor.Written;
                return
                [
                    .. changes.Select(change =>
                        cursor.Converter.Convert(
                            feed.Copy.Number,
                            change.Key,
                            snapshot.Hides(change.Key) ? null : change.Value
                        )
                    ),
                ];
            }
        }
        catch (StorageException) when (cursor.Written is null)
        {
            // The node has given up this partition, which must not affect the others.
        }

        Reset(feed);
        return [];
    }

    /// <summary>Returns whether the row of a stored key must wait for the end of an import.</summary>
    private bool IsHeld(byte[] key, long began) =>
        _commits.FindImport(table.App, key, began) is not null && !_commits.IsRemoved(table.App);

    private async Task ReadLagAsync(BackgroundHealth health)
    {
        try
        {
            Lag = await store.ReadLagAsync() ?? TimeSpan.Zero;
            if (Lag > LagMax && _failure is null)
            {
                health.Fail(
                    PostgresWork.EntityTable,
                    table.Name,
                    $"It is {Lag.TotalSeconds:0} s behind. It is being filled, or a host that owns a "
                        + $"partition of app '{table.App}' cannot write it or lacks AddEntityTable"
                );
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            Fail([], e, health);
        }
    }

    private void Fail(IEnumerable<TableFeed> feeds, Exception failure, BackgroundHealth health)
    {
        health.Fail(PostgresWork.EntityTable, table.Name, _failure = failure.Message);
        foreach (var feed in feeds)
        {
            Reset(feed);
            feed.EndWaits(ulong.MaxValue, $"The table '{table.Name}' was not updated. {_failure}");
        }
    }

    private void Reset(TableFeed feed)
    {
        _cursors.Remove(feed);
        feed.Drop();
    }

    /// <summary>The state of a partition since the start of its last comparison.</summary>
    private sealed record Cursor(TableClaim Claim, RowConverter Converter, PartitionFence? Fence)
    {
        public bool IsFilled { get; set; }

        /// <summary>Version of the lockouts at which the comparison skipped rows. Otherwise null.</summary>
        public long? SkippedAt { get; set; }

        /// <summary>Revision up to which the last write makes the rows exact. Null if unknown.</summary>
        public ulong? Written { get; set; }
    }
}
