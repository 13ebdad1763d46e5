using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Timers;

namespace Waverless.Hosting.Views;

/// <summary>View <c>timers</c>: timers and delayed messages, the next due first.</summary>
internal sealed class TimersView(Node node)
    : MergedView<TimerList, TimerList>("timers", isPaged: true)
{
    public override bool CoversPartitions => true;

    protected override async ValueTask<ViewResult<TimerList>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var page = ViewPage.Of(query);

        if (query["kind"] is { } kind && !UpcomingRun.Kinds.Contains(kind))
        {
            return ViewResponse.Error(
                ViewResponse.BadRequest,
                $"'kind' is '{kind}'; expected one of: {string.Join(", ", UpcomingRun.Kinds)}."
            );
        }

        var found = await new UpcomingSearch(node, query, page).RunAsync(ct);
        await (node.History is { } history ? node.Firings.UpdateAsync(history) : default);
        var (timers, next) = page.Take(found, one => one.Id);
        return new TimerList([.. timers.Select(Describe)], next);
    }

    protected override TimerList Merge(Reports<TimerList> reports, ViewQuery query)
    {
        var all = reports.Collect(report => report.Timers, (one, id) => one with { Node = id });
        var (page, next) = reports.Page(query, all, one => one.Id);
        return new(page, next);
    }

    private TimerInfo Describe(UpcomingRun one) =>
        new(
            Node: 0,
            one.Id,
            one.Partition.App,
            one.Partition.Number,
            one.Address.ToString(),
            one.Name,
            one.Schedule,
            one.Next,
            one.Kind,
            one.Timer is null ? null : LastFiringOf(one.Partition, one.Timer),
            one.Timer?.PartitionKey,
            one.Timer is { } state
            && node.RuleStore.Rules.Holds(
                one.Address,
                state.Timer.Name,
                state.Scope,
                state.FairnessKey
            )
                ? true
                : null,
            TenantRows.IdOf(one.Tenant)
        );

    private FiringInfo? LastFiringOf(PartitionId partition, TimerState state)
    {
        var (catalog, timer) = (
            node.Catalog.Current,
            new TimerRecord
            {
                Function = state.Timer.Function,
                When = state.Timer.When,
                Payload = state.Timer.Payload,
                PartitionKey = state.Scope,
            }
        );
        var (home, key) = TimerChange.PlaceOf(catalog, partition, timer);
        return
            (
                node.Firings.Find(
                    home,
                    timer.Function,
                    state.Timer.Name,
                    key is null ? null : PartitionKeyText.Normalize(key)
                ) ?? node.Firings.Find(home, timer.Function, state.Timer.Name, state.Scope)
            )
                is { } last
            ? new(
                last.Id.ToString(),
                DateTimeOffset.UnixEpoch.AddMicroseconds(last.StartedMicros),
                HistoryNames.Of(last.Outcome)
            )
            : null;
    }
}
