using System.Buffers;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Scheduling.Warming;

namespace Waverless.Timers;

/// <summary>
/// Announces the timers and delayed messages of this node's partitions before they are due. The due
/// times come from the partitions, so a restart or takeover needs no further recovery. Thread-safe.
/// </summary>
internal sealed class DueWarmer(DeadlineDriver deadlines, ChainWarmer chains)
{
    /// <summary>Time after the due time for which the app stays warm without the call.</summary>
    private const long LateMs = 3_000;

    private const long ReadIntervalMs = 1_000;

    private readonly DeadlineParts _parts = deadlines.Parts;

    // Gives the default lead time to the successors of an app that needs no start itself.
    private readonly AppUsage _withoutStart = new() { IsWarm = true };
    private Dictionary<PartitionId, TimerPage> _pages = [];
    private bool _isSearching;

    /// <summary>Starts a search, unless one is running.</summary>
    public void Search()
    {
        if (deadlines.IsRunning && !Interlocked.Exchange(ref _isSearching, true))
        {
            _parts.Tasks.Start(SearchAsync);
        }
    }

    private async Task SearchAsync()
    {
        try
        {
            var (due, pages) = (new List<DueCall>(), new Dictionary<PartitionId, TimerPage>());
            foreach (var app in _parts.Catalog.Current.Apps.Values)
            {
                var count =
                    app.Warmth.Usage is not null || StartsOtherApps(app) ? app.Partitions.Count : 0;
                for (var i = 0; i < count; i++)
                {
                    var partition = new PartitionId(app.Manifest.Name, i);
                    if (_parts.IsLocal(partition) && deadlines.IsRunningIn(partition))
                    {
                        AddMessages(app, partition, due);
                        if (await FindTimersAsync(app, partition) is { } page)
                        {
                            due.AddRange((pages[partition] = page).Calls);
                        }
                    }
                }
            }

            _pages = pages;
            Announce(due);
        }
        finally
        {
            Volatile.Write(ref _isSearching, false);
        }
    }

    private static bool StartsOtherApps(DeployedApp app) =>
        app.Functions.Values.Any(function =>
            function.Relations?.Of(function).Any(next => next.Target.App != app.Manifest.Name)
            == true
        );

    private void Announce(List<DueCall> due)
    {
        // Apps that are due together share the processors, so each cold app adds to the lead time.
        var queueMs = due.Select(call => call.Function.App.Warmth.Usage ?? _withoutStart)
            .Distinct()
            .Sum(usage => usage.IsWarm ? 0 : usage.StartMs);
        var nowMs = _parts.NowMs;
        foreach (var (function, reason, partition, dueMs, key) in due)
        {
            var leftMs = dueMs - nowMs;
            if (
                leftMs > 0
                && leftMs <= (function.App.Warmth.Usage ?? _withoutStart).LeadMs + queueMs
            )
            {
                var untilMs = chains.NowMs + leftMs + LateMs;
                chains.OnDue(
                    function,
                    new(function.Address, reason, untilMs) { Partition = partition, Key = key }
                );
            }
        }
    }

    private void AddMessages(DeployedApp app, PartitionId partition, List<DueCall> due)
    {
        foreach (var lane in _parts.Events.Find(partition)?.Lanes ?? [])
        {
            var dueMs = lane.NextDelayedMs;
            if (
                dueMs <= _parts.NowMs + WarmLimits.LeadMsMax
                && !lane.IsSuspended
                && app.TryFind(lane.Function, out var function)
            )
            {
                due.Add(new(function, WarmReason.DelayedMessage, partition.Number, dueMs));
            }
        }
    }

    private async ValueTask<TimerPage?> FindTimersAsync(DeployedApp app, PartitionId partition)
    {
        var (firstMs, nowMs) = (deadlines.NextDueMs(partition), _parts.NowMs);
        if (firstMs > nowMs + WarmLimits.LeadMsMax)
        {
            return null;
        }

        if (
            _pages.TryGetValue(partition, out var known)
            && known.FirstMs == firstMs
            && chains.NowMs - known.ReadAtMs < ReadIntervalMs
        )
        {
            return known;
        }

        var page = new TimerPage(firstMs, chains.NowMs, []);
        try
        {
            await ReadTimersAsync(app, partition, nowMs, page.Calls);
        }
        catch (StorageException)
        {
            // The partition may have moved. Its deadline sweep reads the same records, and reports
            // lasting failures.
        }

        return page;
    }

    private async ValueTask ReadTimersAsync(
        DeployedApp app,
        PartitionId partition,
        long nowMs,
        List<DueCall> due
    )
    {
        var keys = await _parts.Engine.ReadExpiringAsync(
            partition,
            nowMs,
            nowMs + WarmLimits.LeadMsMax,
            WarmLimits.DeadlinesMax,
            CancellationToken.None
        );
        var value = new ArrayBufferWriter<byte>();
        foreach (var alarm in keys.Where(key => TimerKeys.IsAlarm(key)))
        {
            value.ResetWrittenCount();
            var key = new KvKey(TimerKeys.TimerOfAlarm(alarm.Key.Span));
            await _parts.Engine.GetAsync(
                partition,
                key,
                ReadOptions.System,
                value,
                CancellationToken.None
            );
            if (
                TimerRecord.Decode(value.WrittenSpan) is { } timer
                && timer.NextMs == alarm.DeadlineMs
                && app.TryFind(timer.Function, out var function)
                && !due.Exists(call => call.Function == function)
            )
            {
                due.Add(
                    new(
                        function,
                        WarmReason.Timer,
                        partition.Number,
                        timer.NextMs,
                        timer.PartitionKey
                    )
                );
            }
        }

        // A timer can follow directly after a full page of expiring keys.
        if (
            keys.Count == WarmLimits.DeadlinesMax
            && due.Count == 0
            && app.Functions.Values.MaxBy(one => one.Manifest.Timer is not null) is { } any
            && await _parts.Engine.ScanAsync(
                partition,
                KvRange.Prefix(new KvKey(TimerKeys.All.ToArray()), 1),
                ReadOptions.System,
                CancellationToken.None
            )
                is { Entries.Count: > 0 }
        )
        {
            due.Add(new(any, WarmReason.Timer, partition.Number, keys[^1].DeadlineMs));
        }
    }

    private sealed record DueCall(
        DeployedFunction Function,
        WarmReason Reason,
        int Partition,
        long DueMs,
        string? Key = null
    );

    private sealed record TimerPage(long FirstMs, long ReadAtMs, List<DueCall> Calls);
}
