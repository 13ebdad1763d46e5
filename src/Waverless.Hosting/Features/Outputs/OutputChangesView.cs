using Waverless.Binary;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Nodes;
using Waverless.Outputs;

namespace Waverless.Hosting.Outputs;

/// <summary>Responds when output of a node has changed. Reads only memory.</summary>
internal sealed class OutputChangesView(Node node) : INodeView
{
    private const string ViewName = "output-changes";
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(2);

    public string Name => ViewName;

    public bool IsPublic => false;

    /// <summary>Waits for the changes that follow an earlier response. Null if the node fails.</summary>
    public static async Task<Changes?> WaitAsync(NodeViews views, NodeId of, Changes? last)
    {
        var query = new ViewQuery([
            new(NodeViews.NodeArgument, $"{of.Value}"),
            new("boot", $"{last?.Boot}"),
            new("after", $"{last?.Count}"),
        ]);
        return
            await views.ReadAsync(ViewName, query, CancellationToken.None)
                is { Code: null } response
            ? BinaryFields.Read(
                response.Json,
                reader => new Changes(
                    reader.ReadUInt64(),
                    reader.ReadInt64(),
                    reader.ReadList(reader.ReadInt32)
                )
            )
            : null;
    }

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        var after =
            query["boot"] == $"{node.BootId}"
            && query.TryGetNumber("after", 0, long.MaxValue, -1, out var known)
                ? known
                : -1;
        var (count, topics) = await node
            .Catalog.Plugins.Find<OutputChanges>()!
            .WaitAsync(after, IdleTimeout, ct);
        return new(
            BinaryFields.Write(writer =>
            {
                writer.Write(node.BootId);
                writer.Write(count);
                writer.WriteList(topics, writer.Write);
            })
        );
    }

    internal sealed record Changes(ulong Boot, long Count, IReadOnlyList<int> Topics);
}
