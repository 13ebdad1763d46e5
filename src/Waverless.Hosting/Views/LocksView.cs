using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Kv;
using Waverless.Locks;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>locks</c>: the locked keys, with the number of holders and waiting invocations.
/// </summary>
internal sealed class LocksView(Node node) : MergedView<LockList, LockList>("locks", isPaged: true)
{
    protected override ValueTask<ViewResult<LockList>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var app = query["app"];
        var locks = node
            .Locks.States()
            .Where(one =>
                (app is null || one.Name.Partition.App == app) && TenantRows.Includes(TenantOf(one))
            );
        var (page, next) = ViewPage.Of(query).Take(locks, IdOf);
        return new(new LockList([.. page.Select(Describe)], next));
    }

    protected override LockList Merge(Reports<LockList> reports, ViewQuery query)
    {
        var all = reports.Collect(report => report.Locks, (one, id) => one with { Node = id });
        var (page, next) = reports.Page(query, all, one => one.Id);
        return new(page, next);
    }

    private static string IdOf(LockState one) => $"{one.Name.Partition}/{one.Name.Key}";

    private static ReadOnlySpan<byte> KeyOf(LockState one) =>
        TenantKeys.Local(one.Name.Key.Utf8, TenantRows.Selected).Span;

    private string? TenantOf(LockState one) =>
        TenantRows.OfKey(
            node.Catalog.Current.Apps.GetValueOrDefault(one.Name.Partition.App),
            one.Name.Key
        );

    private LockInfo Describe(LockState one) =>
        new(
            Node: 0,
            IdOf(one),
            one.Name.Partition.App,
            one.Name.Partition.Number,
            UserData.TextOf(KeyOf(one)),
            UserData.Base64Of(KeyOf(one)),
            one.Mode == LockMode.Read ? "read" : "write",
            one.Holders,
            one.Waiting,
            Timestamp.OfDeadline(one.DeadlineMs),
            TenantRows.IdOf(TenantOf(one))
        );
}
