using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Hosting.Audit;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>audit</c>: the changes made through the management API, with the user who made them,
/// newest first.
/// </summary>
internal sealed class AuditView(AuditLog log)
    : MergedView<AuditList, AuditList>("audit", isPaged: true)
{
    protected override ValueTask<ViewResult<AuditList>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var tenant = TenantRows.IdOf(TenantRows.Selected);
        var entries = log.Read().Where(one => tenant is null || one.Tenant == tenant);
        var (page, next) = ViewPage.Of(query).Take(entries, one => one.Id, isDescending: true);
        return new(new AuditList(page, next));
    }

    protected override AuditList Merge(Reports<AuditList> reports, ViewQuery query)
    {
        var all = reports.Collect(report => report.Entries, (one, id) => one with { Node = id });
        var (page, next) = reports.Page(query, all, one => one.Id, isDescending: true);
        return new(page, next);
    }
}
