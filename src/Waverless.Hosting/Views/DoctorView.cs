using Waverless.Cluster.Views;
using Waverless.Hosting.Api;
using Waverless.Hosting.Checks;

namespace Waverless.Hosting.Views;

/// <summary>
/// View <c>doctor</c>: the results of all checks, with the consequence of each problem and a
/// suggested fix.
/// </summary>
internal sealed class DoctorView(
    MachineChecks machine,
    NodeChecks node,
    WorkflowProblems workflows,
    TimeProvider time
) : MergedView<ChecksReport, CheckList>("doctor")
{
    private static readonly TimeSpan SkewMax = TimeSpan.FromSeconds(2);

    protected override async ValueTask<ViewResult<ChecksReport>> ReportAsync(
        ViewQuery query,
        CancellationToken ct
    )
    {
        var findings = machine
            .RunAll()
            .Concat(node.RunAll())
            .Append(await workflows.CheckAsync(ct));
        var checks = findings.OfType<Finding>().Select(finding => finding.ToCheck());
        return new ChecksReport([.. checks], NodeDetails.Version, time.GetUtcNow());
    }

    protected override CheckList Merge(Reports<ChecksReport> reports, ViewQuery query)
    {
        var own = reports.Collect(report => report.Checks, (one, id) => one with { Node = id });
        Finding[] compared =
            reports.Count > 1 ? [CheckClocks(reports), CheckVersions(reports)] : [];
        return new([.. own, .. compared.Select(finding => finding.ToCheck())]);
    }

    /// <summary>
    /// Compares the times that the nodes reported. All nodes were queried at about the same time.
    /// </summary>
    private static Finding CheckClocks(Reports<ChecksReport> reports)
    {
        var skew = reports.Max(report => report.Now) - reports.Min(report => report.Now);
        var found = $"The clocks of the nodes differ by at most {skew.TotalMilliseconds:0} ms.";
        return skew < SkewMax
            ? new Finding("clock", FindingStatus.Ok, found)
            : new Finding("clock", FindingStatus.Warning, found)
            {
                Impact =
                    "Timers and key expiry can be early or late, and lists can be sorted incorrectly.",
                Fix = "Synchronize the clocks of all machines with a time server.",
            };
    }

    private static Finding CheckVersions(Reports<ChecksReport> reports)
    {
        var versions = reports.Select(report => report.Version).Distinct().Order().ToList();
        return versions.Count == 1
            ? new Finding("versions", FindingStatus.Ok, $"All nodes run {versions[0]}.")
            : new Finding("versions", FindingStatus.Warning, string.Join(", ", versions))
            {
                Impact = "Some nodes have not been updated yet.",
                Fix = "Update the nodes with older versions, one at a time.",
            };
    }
}
