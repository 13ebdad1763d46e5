using Waverless.Cluster.Views;
using Waverless.History;
using Waverless.Hosting.Api;
using Waverless.Tenancy;

namespace Waverless.Hosting.Views;

/// <summary>
/// A view of all stored invocations of a trace on all nodes, ordered by start time. Each entry
/// contains the id of the invocation that caused it, if that invocation is stored.
/// </summary>
internal sealed class TraceView(IHistoryReader? history, TenantSettings? tenants, uint self)
    : MergedView<TraceInfo, TraceInfo>("traces/detail")
{
    protected override async ValueTask<ViewResult<TraceInfo>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var text = query["id"] ?? "";
        if (TraceText.Parse(text) is not { } trace)
        {
            return ViewResponse.Error(
                ViewResponse.BadRequest,
                $"'{text}' is not a trace id; expected 32 hexadecimal digits."
            );
        }

        var filter = new HistoryFilter
        {
            Trace = trace,
            Tenant = TenantRows.Selected,
            Tenants = tenants,
            Node = NodeViews.IdOf(query[NodeViews.NodeArgument]),
            Limit = HistoryLimits.PageMax,
        };
        var entries = history is null ? [] : (await history.ListAsync(filter)).Entries;
        var spans = entries.Select(entry =>
            HistoryDescriptions.Describe(entry, tenants, new SpanInfo(0, null))
        );
        return new TraceInfo(text, Link(spans))
        {
            Silent = history?.FindGap() is null ? null : [self],
        };
    }

    protected override TraceInfo Merge(Reports<TraceInfo> reports, ViewQuery query) =>
        new(
            reports[0].Trace,
            Link(reports.SelectMany(report => report.Spans).DistinctBy(span => span.Cursor))
        );

    /// <summary>Sorts spans, makes their start times relative, and links them to their parents.</summary>
    private static SpanInfo[] Link(IEnumerable<SpanInfo> spans)
    {
        var sorted = spans.OrderBy(span => span.Started.Time).ToArray();
        var first = sorted.FirstOrDefault()?.Started.Time;
        var ids = sorted.ToLookup(span => span.Span, span => span.Id);
        return Array.ConvertAll(
            sorted,
            span =>
                span with
                {
                    StartMs = (span.Started.Time - first)?.TotalMilliseconds ?? 0,
                    ParentId = span.Parent is null ? null : ids[span.Parent].FirstOrDefault(),
                }
        );
    }
}
