using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Timers;

/// <summary>
/// Finds timers and events whose function does not exist, for example because the function was
/// renamed. Without this check, the problem would be noticed only when a timer or event is due.
/// </summary>
internal sealed class MissingFunctions(DeadlineParts parts)
{
    private static readonly EventState[] Waiting = [EventState.Delayed, EventState.Due];

    private volatile IReadOnlyList<FunctionAddress> _found = [];
    private int _isChecking;

    /// <summary>
    /// Functions that do not exist but are the target of timers or events, sorted by address.
    /// </summary>
    public IReadOnlyList<FunctionAddress> Functions => [.. _found.Where(IsMissing)];

    /// <summary>Starts a background check of this node's partitions for missing functions.</summary>
    public void Check()
    {
        if (Interlocked.Exchange(ref _isChecking, 1) == 0)
        {
            parts.Tasks.Start(CheckAsync);
        }
    }

    private async Task CheckAsync()
    {
        // Reset _isChecking first, so that a deployment during this check starts another check.
        Interlocked.Exchange(ref _isChecking, 0);
        var found = new HashSet<FunctionAddress>();
        foreach (var partition in parts.Engine.Partitions.Where(parts.IsLocal))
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
            if (
                !(isDeployed && TimerKeys.IsDeclared(entry.Key.Span))
                && TimerRecord.Decode(entry.Value.Span) is { } timer
            )
            {
                found.Add(new FunctionAddress(partition.App, timer.Function));
            }
        }

        found.RemoveWhere(function => !IsMissing(function));
        return found;
    }

    private bool IsMissing(FunctionAddress function) =>
        !parts.Catalog.Current.TryFind(function.App, function.Function, out _)
        && !parts.Catalog.IsRemoved(function.App)
        && parts.Remote?.Exists(function) != true;
}
