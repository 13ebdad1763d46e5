using System.Text.Json;
using Waverless.Cluster;

namespace Waverless.Views;

/// <summary>Merges the results of several nodes.</summary>
internal interface IViewMerge
{
    /// <summary>
    /// Whether <see cref="Write"/> reports the nodes that are down, so that the caller need not list them.
    /// </summary>
    bool ReportsDownNodes => false;

    /// <summary>Writes the properties of the merged object.</summary>
    /// <param name="answers">The JSON object of each node.</param>
    /// <param name="query">
    /// The query. Its <c>limit</c> applies to the merged result, and <c>node</c> selects the nodes.
    /// </param>
    /// <param name="json">The writer, positioned within an object.</param>
    void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    );
}
