using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Debouncing;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Tenancy;
using Waverless.Timers;

namespace Waverless.Hosting.Views;

/// <summary>
/// Finds the timers and delayed messages of one page of <see cref="TimersView"/>. Keeps only that page in
/// memory.
/// </summary>
internal sealed class UpcomingSearch(Node node, ViewQuery query, ViewPage page)
{
    private const int BatchSize = 1_000;

    private readonly Func<FunctionAddress, bool>? _isWanted = ListFilters.FunctionsOf(query);
    private readonly string? _kind = query["kind"];
    private readonly string? _text = query["text"];
    private readonly SortedSet<UpcomingRun> _found = new(
        Comparer<UpcomingRun>.Create((a, b) => string.CompareOrdinal(a.Id, b.Id))
    );

    /// <summary>Whether the page is full, and one more item shows that another page follows.</summary>
    private bool IsFull => _found.Count > page.Limit;

    public async ValueTask<IEnumerable<UpcomingRun>> RunAsync(CancellationToken ct)
    {
        var wanted = query["app"];
        foreach (var deployed in node.Catalog.Current.Apps.Values)
        {
            var (app, count) = (deployed.Manifest, deployed.Partitions.Count);
            for (var i = 0; i < count && (wanted is null || app.Name == wanted); i++)
            {
                var partition = new PartitionId(app.Name, i);
                if (node.Cluster?.Owners.IsServed(partition) != false)
                {
                    await AddTimersAsync(app, partition, ct);
                    await AddMessagesAsync(app, partition, ct);
                }
            }
        }

        return _found;
    }

    private async Task AddTimersAsync(AppManifest app, PartitionId partition, CancellationToken ct)
    {
        // Timers are stored by name, so the next one can be anywhere.
        var timers = node.Timers(partition.App);
        TimerState? last = null;
        while (
            _kind is null or UpcomingRun.Declared or UpcomingRun.Named
            && await timers.ListPartitionAsync(partition.Number, last, BatchSize, ct)
                is [_, ..] batch
        )
        {
            foreach (var state in batch)
            {
                var (timer, next, isDeclared) = state;
                var (kind, name) = isDeclared
                    ? (UpcomingRun.Declared, null)
                    : (
                        UpcomingRun.Named,
                        state.Scope is { } key ? $"{key}/{timer.Name}" : timer.Name
                    );
                Add(
                    new(partition, timer.Function, next, kind, name)
                    {
                        Schedule = $"{timer.When}",
                        Timer = state,
                        Tenant = app.Tenancy is null ? state.SenderTenant : state.Scope,
                    }
                );
            }

            last = batch[^1];
        }
    }

    private async Task AddMessagesAsync(
        AppManifest app,
        PartitionId partition,
        CancellationToken ct
    )
    {
        var functions = await node.Engine.ReadEventFunctionsAsync(
            partition,
            EventState.Delayed,
            ct
        );
        foreach (var function in functions)
        {
            var kind = app.Functions.Any(one =>
                one.IsWorkflow && (one.Name == function || one.FormerNames.Contains(function))
            )
                ? UpcomingRun.Workflow
                : UpcomingRun.Message;
            if (
                kind == (_kind ?? UpcomingRun.Message)
                && _isWanted?.Invoke(new FunctionAddress(app.Name, function)) != false
                && (_text is null || Contains(function))
            )
            {
                await AddMessagesAsync(partition, function, kind, 0, ct);
                await AddMessagesAsync(partition, function, kind, HeldEvent.QuietOffsetMs, ct);
            }
        }
    }

    private async Task AddMessagesAsync(
        PartitionId partition,
        string function,
        string kind,
        long offsetMs,
        CancellationToken ct
    )
    {
        var delayed = new EventQuery(function, EventState.Delayed);
        var last = new EventPosition(offsetMs, 0, 0, 0);
        while (
            await node.Engine.ReadEventsAsync(partition, delayed, last, BatchSize, ct)
                is [_, ..] batch
        )
        {
            foreach (var message in batch)
            {
                last = message.Position;
                var due = DateTimeOffset.FromUnixTimeMilliseconds(last.DueMs - offsetMs);
                if (
                    last.DueMs - offsetMs >= HeldEvent.ReplacementMs
                    || (IsFull && due > _found.Max!.Next)
                )
                {
                    return;
                }

                Add(
                    new(partition, function, due, kind, $"{last.Revision}.{last.Ordinal}")
                    {
                        Tenant = TenantOf(partition.App, message),
                    }
                );
            }
        }
    }

    private string? TenantOf(string app, StoredEvent message) =>
        node.Parts.Contexts.Tenants is not null
        && EventRecord.Decode(message.Record.Span) is { } record
            ? node.Catalog.Current.TenantOf(app, record)
            : null;

    private void Add(UpcomingRun run)
    {
        if (
            (page.After is null || string.CompareOrdinal(run.Id, page.After) > 0)
            && (_kind is null || _kind == run.Kind)
            && _isWanted?.Invoke(run.Address) != false
            && (_text is null || Contains(run.Function) || Contains(run.Name))
            && TenantRows.Includes(run.Tenant)
            && _found.Add(run)
            && _found.Count > page.Limit + 1
        )
        {
            _found.Remove(_found.Max!);
        }
    }

    private bool Contains(string? name) =>
        name?.Contains(_text!, StringComparison.OrdinalIgnoreCase) == true;
}
