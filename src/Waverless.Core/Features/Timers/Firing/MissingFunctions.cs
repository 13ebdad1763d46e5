using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Finds timers and events whose function does not exist, for example because the function was
/// renamed. Without this check, the problem would be noticed only when a timer or event is due.
/// The same scan finds unreadable timers.
/// </summary>
internal sealed class MissingFunctions(DeadlineParts parts, UnreadableTimers unreadable)
{
    private static readonly EventState[] Waiting = [EventState.Delayed, EventState.Due];

    private readonly Lock _lock = new();
    private volatile IReadOnlyList<FunctionAddress> _found = [];

    // The apps to check next. Null stands for all apps.
    private HashSet<string?> _changed = [];
    private bool _isChecking;

    /// <summary>
    /// Functions that do not exist but are the target of timers or events, sorted by address.
    /// </summary>
    public IReadOnlyList<FunctionAddress> Functions => [.. _found.Where(IsMissing)];

    /// <summary>Starts a background check of this node's partitions for missing functions.</summary>
    /// <param name="app">The app that has changed. Null to check all apps.</param>
    public void Check(string? app = null)
    {
        lock (_lock)
        {
            _changed.Add(app);
            if (_isChecking)
            {
                return;
            }

            _isChecking = true;
        }

        parts.Tasks.Start(async () =>
        {
            while (TakeChanged() is { Count: > 0 } apps)
            {
                await CheckAsync(apps);
            }
        });
    }

    /// <summary>Drops the missing functions of an app that is removed.</summary>
    public void Remove(string app) => _found = [.. _found.Where(function => function.App != app)];

    private HashSet<string?> TakeChanged()
    {
        lock (_lock)
        {
            _isChecking = _changed.Count > 0;
            return Interlocked.Exchange(ref _changed, []);
        }
    }

    private async Task CheckAsync(HashSet<string?> apps)
    {
        // Earlier findings end when their partitions move or their timers are deleted.
        apps.UnionWith(_found.Select(function => function.App));
        var found = new HashSet<FunctionAddress>();
        var partitions = apps.Contains(null)
            ? parts.Engine.Partitions
            : apps.SelectMany(app => parts.Engine.PartitionsOf(app!));
        foreach (var partition in partitions.Where(parts.IsLocal))
        {
            try
            {
                found.UnionWith(await FindAsync(partition));
            }
            catch (StorageException)
            {
                // The partition is moving to another node, or this node is stopping.
            }
        }

        List<FunctionAddress> sorted = [.. found];
        sorted.Sort((left, right) => string.CompareOrdinal($"{left}", $"{right}"));
        foreach (var function in sorted.Except(_found))
        {
            Log.FunctionMissing(parts.Logger, function);
        }

        _found = sorted;
    }

    private async ValueTask<HashSet<FunctionAddress>> FindAsync(PartitionId partition)
    {
        var found = new HashSet<FunctionAddress>();
        foreach (var state in Waiting)
        {
            var names = await parts.Engine.ReadEventFunctionsAsync(partition, state, default);
            found.UnionWith(names.Select(name => new FunctionAddress(partition.App, name)));
        }

        // The declared timers of a deployed app are skipped, because TimerSetup deletes those
        // without a function.
        var isDeployed = parts.Catalog.Current.Apps.ContainsKey(partition.App);
        await foreach (var entry in TimerScan.ReadAsync(parts.Engine, partition, "timer/"))
        {
            var timer = TimerRecord.Decode(entry.Value.Span);
            unreadable.Check(partition, entry.Key, timer);
            if (
                !(
                    isDeployed
                    && (
                        TimerKeys.IsDeclared(entry.Key.Span) || TimerKeys.IsOfTenant(entry.Key.Span)
                    )
                ) && timer is not null
            )
            {
                found.Add(new FunctionAddress(partition.App, timer.Function));
            }
        }

        found.RemoveWhere(function => !IsMissing(function));
        return found;
    }

    private bool IsMissing(FunctionAddress function) =>
        function.Function != KeySet.Lane
        && !parts.Catalog.Current.TryFind(function.App, function.Function, out _)
        && !parts.Catalog.IsRemoved(function.App)
        && parts.Remote?.Exists(function) != true;
}
