using Waverless.Cluster.Views;
using Waverless.Hosting.Api;

namespace Waverless.Hosting.Views;

/// <summary>Views <c>counts/workflows</c> and <c>counts/jobs</c>: the numbers by state.</summary>
internal sealed class CountsView(StateCounter counter)
    : MergedView<CountsInfo, CountsInfo>($"counts/{counter.Kind.Name}")
{
    /// <summary>Shorter than the time for which another node waits for the view.</summary>
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(8);

    public override bool CoversPartitions => true;

    protected override async ValueTask<ViewResult<CountsInfo>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        if (
            query.Arguments.Keys.FirstOrDefault(name => name is not ("app" or "function")) is
            { } odd
        )
        {
            return ViewResponse.Error(
                ViewResponse.BadRequest,
                $"'{odd}' is not a valid filter; expected: app, function, node."
            );
        }

        if (await counter.ReadAsync(CountTimeout, ct) is not { } counts)
        {
            return ViewResponse.Error(
                ViewResponse.NodeUnresponsive,
                $"The node is still counting its {counter.Kind.Name}. Repeat the request."
            );
        }

        var isWanted = ListFilters.FunctionsOf(query) ?? (_ => true);
        return new CountsInfo(
            ByState(state =>
                counts
                    .Of(state, TenantRows.Selected)
                    .Where(one => isWanted(one.Function))
                    .Sum(one => one.All)
            ),
            counts.CountedAt,
            counts.IsComplete
        );
    }

    protected override CountsInfo Merge(Reports<CountsInfo> reports, ViewQuery query) =>
        new(
            ByState(state => reports.Sum(report => report.States.GetValueOrDefault(state))),
            reports.Select(report => report.CountedAt).MinBy(at => at.Time),
            reports.All(report => report.Complete)
        );

    private Dictionary<string, long> ByState(Func<string, long> countOf) =>
        counter.Kind.States.ToDictionary(state => state, countOf);
}
