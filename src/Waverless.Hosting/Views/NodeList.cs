using System.Text.Json;
using Waverless.Cluster;
using Waverless.Cluster.Membership;

namespace Waverless.Hosting.Views;

/// <summary>
/// Writes the nodes of a cluster as JSON: the response of each available node, and the last known
/// state of each unavailable node.
/// </summary>
internal sealed class NodeList(ClusterMember? cluster)
{
    /// <summary>Name of the JSON property in which a node returns data about itself.</summary>
    public const string Node = "self";

    /// <summary>
    /// Returns the cluster members that did not respond. Omits members that have left the cluster.
    /// </summary>
    public IEnumerable<Member> FindUnavailable(IEnumerable<NodeId> told) =>
        cluster?.Members.Current.Members.Where(member =>
            member.State != MemberState.Left && !told.Contains(member.Id)
        )
        ?? [];

    public void Write(
        Utf8JsonWriter json,
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        bool isWhole
    )
    {
        var told = answers.ToDictionary(answer => answer.Node, answer => answer.Answer);
        var away = isWhole ? FindUnavailable(told.Keys).ToDictionary(member => member.Id) : [];
        json.WriteStartArray("nodes");
        foreach (var id in told.Keys.Concat(away.Keys).OrderBy(id => id.Value))
        {
            json.WriteStartObject();
            if (told.TryGetValue(id, out var answer))
            {
                WriteAvailable(json, id, answer.GetProperty(Node));
            }
            else
            {
                WriteUnavailable(json, away[id]);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private void WriteAvailable(Utf8JsonWriter json, NodeId id, JsonElement node)
    {
        var seen = cluster?.Members.Current.Members.FirstOrDefault(member => member.Id == id);
        foreach (var member in node.EnumerateObject())
        {
            if (member.NameEquals("state") && seen is not null)
            {
                json.WriteString("state", MembershipMetrics.Name(seen.State));
            }
            else
            {
                member.WriteTo(json);
            }
        }
    }

    private static void WriteUnavailable(Utf8JsonWriter json, Member member)
    {
        json.WriteNumber("node", member.Id.Value);
        json.WriteString("state", MembershipMetrics.Name(member.State));
        json.WriteString("since", NodeDetails.Utc(member.Since));
        NodeRolesJson.Write(json, member.Profile.Roles);
        if (member.Profile.HttpAddress is { } http)
        {
            json.WriteString("http", http);
        }
    }
}
