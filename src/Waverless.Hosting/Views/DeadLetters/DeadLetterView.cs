using Waverless.Cluster.Views;
using Waverless.Events;
using Waverless.Hosting.Api;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>Serves view requests that read and change this node's dead letters.</summary>
/// <remarks>
/// Nodes that run the previous Waverless version send these requests during a rolling update.
/// </remarks>
/// <param name="node">Node that has the dead letters.</param>
/// <param name="name">One of <see cref="Names"/>.</param>
internal sealed class DeadLetterView(Node node, string name) : INodeView
{
    private const string List = "dead-letters";
    private const string Detail = "dead-letters/detail";
    private const string Replay = "dead-letters/replay";
    private const string Drop = "dead-letters/drop";

    public static readonly string[] Names = [List, Detail, Replay, Drop];

    public string Name => name;

    public bool IsPublic => false;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (query["id"] is { } text)
        {
            return DeadLetterId.TryParse(text, out var id)
                ? await RespondAsync(id, ct)
                : DeadLetterResponses.Missing(text);
        }

        return DeadLetterFilter.TryRead(query, out var wanted, out var problem)
            ? await RespondAsync(wanted, ct)
            : ViewResponse.Error(ViewResponse.BadRequest, problem);
    }

    private async ValueTask<ViewResponse> RespondAsync(DeadLetterId id, CancellationToken ct) =>
        name switch
        {
            Replay => Count(await node.DeadLetters.ReplayAsync(id, ct) ? 1 : 0),
            Drop => Count(await node.DeadLetters.DropAsync(id, ct) ? 1 : 0),
            _ => DeadLetterResponses.Of(node, await node.DeadLetters.FindAsync(id, ct), $"{id}"),
        };

    private async ValueTask<ViewResponse> RespondAsync(DeadLetterQuery query, CancellationToken ct)
    {
        switch (name)
        {
            case Replay:
                return Count(await node.OwnDeadLetters.ReplayAllAsync(query, ct));
            case Drop:
                return Count(await node.OwnDeadLetters.DropAllAsync(query, ct));
            default:
                var page = await node.OwnDeadLetters.ListAsync(query, ct);
                var letters = page.Letters.Select(letter => (Node: 0u, letter));
                return DeadLetterResponses.PageOf(node, letters, page.Next, silent: null);
        }
    }

    private static ViewResponse Count(int count) => ApiJson.ResponseOf(new CountReport(count));
}
