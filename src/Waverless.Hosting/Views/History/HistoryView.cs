using Waverless.Cluster.Views;
using Waverless.History;
using Waverless.Hosting.Api;
using Waverless.Tenancy;

namespace Waverless.Hosting.Views;

/// <summary>A view of the invocations that have ended on a node, newest first.</summary>
internal sealed class HistoryView(IHistoryReader? history, TenantSettings? tenants, uint self)
    : MergedView<InvocationList, InvocationList>(ViewName)
{
    public const string ViewName = "invocations";

    protected override async ValueTask<ViewResult<InvocationList>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        if (!HistoryQuery.TryRead(query, out var filter, out var problem))
        {
            return ViewResponse.Error(ViewResponse.BadRequest, problem!);
        }

        var page = history is null
            ? new HistoryPage([], IsLast: true)
            : await history.ListAsync(
                filter with
                {
                    Tenant = TenantRows.Selected,
                    Tenants = tenants,
                }
            );
        var entries = page
            .Entries.Select(entry =>
                HistoryDescriptions.Describe(entry, tenants, new InvocationInfo())
            )
            .ToArray();
        return new InvocationList(entries, page.IsLast ? null : entries[^1].Cursor)
        {
            Silent = history?.FindGap() is null ? null : [self],
        };
    }

    protected override InvocationList Merge(Reports<InvocationList> reports, ViewQuery query)
    {
        var all = reports.SelectMany(report => report.Invocations).DistinctBy(one => one.Cursor);
        var (page, next) = reports.Page(query, all, one => one.Cursor, isDescending: true);
        return new(page, next);
    }
}
