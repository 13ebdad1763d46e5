using System.Globalization;
using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Hosting.Logs;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>logs</c>: the latest log entries, oldest first. To follow the log, a client passes the
/// <c>position</c> of the previous response as <c>since</c> and receives the entries after it.
/// <c>since</c> can also be a time.
/// </summary>
internal sealed class LogsView(Node node, LogRing ring)
    : MergedView<LogsReport, LogLineList>("logs", isPaged: true)
{
    protected override ValueTask<ViewResult<LogsReport>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var page = ViewPage.Of(query);

        if (LogFilter.Read(query, out var problem) is not { } filter)
        {
            return new(ViewResponse.Error(ViewResponse.BadRequest, problem));
        }

        var since = LogPosition.OfNode(query["since"], node.Id.Value);
        var last = ring.Last;
        var lines = ring.After(since ?? 0)
            .Where(line => filter.Matches(line) && TenantRows.Includes(line.Tenant))
            .ToList();
        if (since is not null && lines.Count > page.Limit)
        {
            lines = lines[..page.Limit];
            last = lines[^1].Number;
        }

        return new(new LogsReport([.. lines.TakeLast(page.Limit).Select(Describe)], last));
    }

    protected override LogLineList Merge(Reports<LogsReport> reports, ViewQuery query)
    {
        var all = reports
            .Collect(report => report.Lines, (line, id) => line with { Node = id })
            .OrderBy(line => line.Time.Text, StringComparer.Ordinal);

        // Do not truncate the list for a client that follows the log. Its next request starts after
        // all of these entries, so the client would never receive the omitted ones.
        var shown = LogPosition.IsPosition(query["since"])
            ? all
            : all.TakeLast(ViewPage.Of(query).Limit);
        var positions = reports.ByNode.Select(one => $"{one.Node}:{one.Report.Last}");
        return new([.. shown], string.Join(',', positions));
    }

    private LogLineInfo Describe(LogLine line)
    {
        var writer = LogFilter.WriterOf(line);
        return new(
            Node: 0,
            line.Time,
            line.Level.ToString().ToLowerInvariant(),
            writer?.App,
            writer is (var app, { } function) ? $"{app}/{function}" : null,
            line.Invocation is { } number
                ? node.Execution.Listeners.Recorder?.IdOf(number).ToString()
                    ?? number.ToString(CultureInfo.InvariantCulture)
                : null,
            line.Trace,
            line.Category,
            line.Text,
            line.Exception,
            TenantRows.IdOf(line.Tenant)
        );
    }
}
