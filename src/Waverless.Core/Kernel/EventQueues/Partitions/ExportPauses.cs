using System.Collections.Immutable;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Events;

/// <summary>Delays outboxes, and a scope's commits, while exports open snapshots. Thread-safe.</summary>
/// <remarks>Running deliveries continue, so an export must check its snapshots.</remarks>
internal sealed class ExportPauses
{
    /// <summary>Ends the pause of a failed export before ordered messages count as late.</summary>
    private static readonly TimeSpan Timeout = SendOrder.DeliveryTimeout / 3;

    private ImmutableDictionary<string, Pause> _all = ImmutableDictionary<string, Pause>.Empty;

    public IEnumerable<string> Ids => _all.Keys;

    public Task Ended =>
        _all.IsEmpty ? Task.CompletedTask : AllAsync(_all.Values.Select(one => one.End.Task));

    /// <summary>Returns the end of the pauses that a writer must wait for, or null.</summary>
    /// <param name="app">App of the commit.</param>
    /// <param name="writer">Context of the writer. Without a tenant, it can write for any.</param>
    public Task? Find(string app, in WorkContext writer) =>
        Volatile.Read(ref _all).IsEmpty || app == PartitionId.MetadataApp
            ? null
            : Match(app, writer.Baggage.Tenant);

    public void Begin(string id, DataScope scope, BackgroundTasks tasks)
    {
        var pause = new Pause(scope, new(TaskCreationOptions.RunContinuationsAsynchronously));
        ImmutableInterlocked.TryAdd(ref _all, id, pause);
        tasks.Start(async () =>
        {
            await Task.WhenAny(pause.End.Task, tasks.DelayAsync(Timeout));
            End(id);
        });
    }

    /// <summary>Returns whether the pause has lasted until this call.</summary>
    public bool End(string id) =>
        ImmutableInterlocked.TryRemove(ref _all, id, out var pause) && pause.End.TrySetResult();

    private Task? Match(string app, string? tenant) =>
        _all
            .Values.Where(one => one.Scope.Matches(app, tenant))
            .Select(one => one.End.Task)
            .ToList()
            is [_, ..] ends
            ? AllAsync(ends)
            : null;

    private static async Task AllAsync(IEnumerable<Task> ends)
    {
        foreach (var end in ends)
        {
            await end;
        }
    }

    private sealed record Pause(DataScope Scope, TaskCompletionSource End);
}
