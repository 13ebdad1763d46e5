using System.Text.Json;
using Waverless.Cluster;
using Waverless.Cluster.Membership;
using Waverless.Diagnostics.Runs;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>Merges the overviews of all nodes.</summary>
internal sealed class OverviewMerge(ClusterMember? cluster, TimeProvider time) : IViewMerge
{
    public const string Alerts = "attention";

    /// <summary>
    /// Maximum number of alerts. Errors come first, and alerts about nodes and apps come before
    /// alerts about functions.
    /// </summary>
    public const int AlertsMax = 100;

    private readonly NodeList _nodes = new(cluster);

    /// <summary>Always true: the overview itself lists the nodes that are down, as alerts.</summary>
    public bool ReportsDownNodes => true;

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        json.WriteString("time", NodeDetails.Utc(time.GetUtcNow()));
        _nodes.Write(json, answers, isWhole: true);
        WriteMax(json, answers, "apps", "apps");
        WriteMax(json, answers, "functionCount", "functions");
        json.WriteStartObject("window");
        json.WriteNumber("seconds", RunLimits.WindowSeconds);
        RunsJson.WriteMerged(json, answers.Select(answer => answer.Answer.GetProperty("window")));
        json.WriteEndObject();
        WriteSum(json, answers, "deadLetters");
        WriteSum(json, answers, "parked");
        WriteSum(json, answers, "backlog");
        json.WriteStartArray(Alerts);
        foreach (var concern in Find(answers).Take(AlertsMax))
        {
            concern.Write(json);
        }

        json.WriteEndArray();
    }

    private static void WriteMax(
        Utf8JsonWriter json,
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        string told,
        string name
    ) => json.WriteNumber(name, answers.Max(answer => answer.Answer.GetProperty(told).GetInt64()));

    private static void WriteSum(
        Utf8JsonWriter json,
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        string name
    ) => json.WriteNumber(name, answers.Sum(answer => answer.Answer.GetProperty(name).GetInt64()));

    /// <summary>
    /// Collects the alerts. Equal alerts of several nodes become one alert, and their counts are
    /// added up.
    /// </summary>
    private IEnumerable<Alert> Find(IReadOnlyList<(NodeId Node, JsonElement Answer)> answers)
    {
        var told = answers
            .SelectMany(answer => answer.Answer.GetProperty(Alerts).EnumerateArray())
            .Select(Alert.Read)
            .GroupBy(concern => (concern.Code, concern.App, concern.Function, concern.Node))
            .Select(same =>
                same.First() with
                {
                    Count = same.Any(concern => concern.Count is not null)
                        ? same.Sum(concern => concern.Count)
                        : null,
                }
            );
        return UnavailableAlerts(answers)
            .Concat(VersionAlerts(answers))
            .Concat(told)
            .OrderByDescending(concern => concern.IsError)
            // Alerts about nodes and apps come first, because they often explain why functions
            // fail.
            .ThenBy(concern => concern.Function is not null);
    }

    private IEnumerable<Alert> UnavailableAlerts(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers
    ) =>
        _nodes
            .FindUnavailable(answers.Select(answer => answer.Node))
            .Select(member => new Alert(
                member.State == MemberState.Out,
                member.State == MemberState.Out ? "node_out" : "node_silent",
                $"Node {member.Id} is not responding."
            )
            {
                Node = member.Id.Value,
                Link = "cluster",
            });

    private static IEnumerable<Alert> VersionAlerts(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers
    )
    {
        var versions = answers
            .Select(answer =>
                answer.Answer.GetProperty(NodeList.Node).GetProperty("version").GetString()
            )
            .Distinct()
            .Order()
            .ToList();
        if (versions.Count > 1)
        {
            yield return new Alert(
                false,
                "version_skew",
                $"The nodes run different versions: {string.Join(", ", versions)}."
            )
            {
                Link = "cluster",
            };
        }
    }
}
