using System.Text.Json;
using Waverless.Cluster;
using Waverless.Hosting.Checks;
using Waverless.Views;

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
) : INodeView, IViewMerge
{
    private const string Checks = "checks";
    private const string Now = "now";
    private const string Version = "version";
    private static readonly TimeSpan SkewMax = TimeSpan.FromSeconds(2);

    public string Name => "doctor";

    public IViewMerge? Merge => this;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var findings = machine
            .RunAll()
            .Concat(node.RunAll())
            .Append(await workflows.CheckAsync(ct));
        return ViewResponse.Of(json =>
        {
            json.WriteStartArray(Checks);
            foreach (var finding in findings.OfType<Finding>())
            {
                Write(json, finding);
            }

            json.WriteEndArray();
            json.WriteString(Version, NodeDetails.Version);
            json.WriteString(Now, time.GetUtcNow());
        });
    }

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        json.WriteStartArray(Checks);
        foreach (var (node, answer) in answers)
        {
            foreach (var finding in answer.GetProperty(Checks).EnumerateArray())
            {
                json.WriteStartObject();
                json.WriteNumber("node", node.Value);
                foreach (var member in finding.EnumerateObject())
                {
                    member.WriteTo(json);
                }

                json.WriteEndObject();
            }
        }

        if (answers.Count > 1)
        {
            Write(json, CheckClocks(answers));
            Write(json, CheckVersions(answers));
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, Finding finding)
    {
        json.WriteStartObject();
        finding.Write(json);
        json.WriteEndObject();
    }

    /// <summary>
    /// Compares the times that the nodes reported. All nodes were queried at about the same time.
    /// </summary>
    private static Finding CheckClocks(IReadOnlyList<(NodeId Node, JsonElement Answer)> answers)
    {
        var times = answers
            .Select(answer => answer.Answer.GetProperty(Now).GetDateTimeOffset())
            .ToList();
        var skew = times.Max() - times.Min();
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

    private static Finding CheckVersions(IReadOnlyList<(NodeId Node, JsonElement Answer)> answers)
    {
        var versions = answers
            .Select(answer => answer.Answer.GetProperty(Version).GetString())
            .Distinct()
            .Order()
            .ToList();
        return versions.Count == 1
            ? new Finding("versions", FindingStatus.Ok, $"All nodes run {versions[0]}.")
            : new Finding("versions", FindingStatus.Warning, string.Join(", ", versions))
            {
                Impact = "Some nodes have not been updated yet.",
                Fix = "Update the nodes with older versions, one at a time.",
            };
    }
}
