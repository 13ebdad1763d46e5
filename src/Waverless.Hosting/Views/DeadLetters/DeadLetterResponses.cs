using Waverless.Cluster;
using Waverless.Cluster.Letters;
using Waverless.Cluster.Views;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// Reads and changes the dead letters of all nodes for the management API. If a node does not respond,
/// the result names that node and contains the dead letters of the others.
/// </summary>
internal sealed class DeadLetterResponses(Node node, NodeViews views)
{
    /// <summary>Returns a page of the dead letters that match the query.</summary>
    public async ValueTask<ViewResponse> ListAsync(ViewQuery query, CancellationToken ct) =>
        TryRead(query, out var wanted, out var refused)
            ? await views.ReadAsync(
                query[NodeViews.NodeArgument],
                id => LettersOf(id).ListAsync(wanted with { WithoutPayload = true }, ct),
                (pages, json) =>
                {
                    var (letters, next) = MergedDeadLetters.Of(pages, wanted.Limit);
                    DeadLetterJson.WritePage(
                        json,
                        letters.Select(item => ((NodeId?)item.Node, item.Letter)),
                        next
                    );
                }
            )
            : refused;

    /// <summary>Replays or drops the dead letters that match the query.</summary>
    public async ValueTask<ViewResponse> ChangeAllAsync(
        ViewQuery query,
        bool isReplay,
        CancellationToken ct
    ) =>
        TryRead(query, out var wanted, out var refused)
            ? await views.ReadAsync(
                query[NodeViews.NodeArgument],
                id =>
                    isReplay
                        ? LettersOf(id).ReplayAllAsync(wanted, ct)
                        : LettersOf(id).DropAllAsync(wanted, ct),
                (counts, json) =>
                    json.WriteNumber(NameOf(isReplay), counts.Sum(count => count.Value))
            )
            : refused;

    /// <summary>Returns a dead letter with its payload and errors.</summary>
    public ValueTask<ViewResponse> FindAsync(string text, CancellationToken ct) =>
        RespondAsync(text, async id => Of(node, await node.DeadLetters.FindAsync(id, ct), text));

    /// <summary>Replays or drops a dead letter.</summary>
    public ValueTask<ViewResponse> ChangeAsync(string text, bool isReplay, CancellationToken ct) =>
        RespondAsync(
            text,
            async id =>
                await (
                    isReplay
                        ? node.DeadLetters.ReplayAsync(id, ct)
                        : node.DeadLetters.DropAsync(id, ct)
                )
                    ? ViewResponse.Of(json => json.WriteNumber(NameOf(isReplay), 1))
                    : Missing(text)
        );

    /// <summary>
    /// Returns a dead letter with its payload and errors, or an error if it does not exist.
    /// </summary>
    public static ViewResponse Of(Node node, DeadLetter? letter, string id) =>
        letter is null
            ? Missing(id)
            : ViewResponse.Of(json =>
                DeadLetterJson.WriteMembers(
                    json,
                    DeadLetterMask.Apply(node.Catalog.Current, letter),
                    inFull: true
                )
            );

    public static ViewResponse Missing(string id) =>
        ViewResponse.Error(
            ViewResponse.NotFound,
            $"There is no dead letter '{id}'; expected an id from the list of dead letters."
        );

    private static string NameOf(bool isReplay) => isReplay ? "replayed" : "dropped";

    private static bool TryRead(
        ViewQuery query,
        out DeadLetterQuery wanted,
        out ViewResponse refused
    )
    {
        var filter = query.With(NodeViews.NodeArgument, null);
        var isRead = DeadLetterFilter.TryRead(filter, out wanted, out var problem);
        refused = isRead ? default : ViewResponse.Error(ViewResponse.BadRequest, problem!);
        return isRead;
    }

    private IDeadLetters LettersOf(NodeId id) =>
        node.Cluster is { } cluster ? cluster.DeadLetters.Of(id) : node.OwnDeadLetters;

    /// <summary>
    /// Handles a request for one dead letter. Returns an error if the id is invalid or the node that
    /// stores the dead letter does not respond.
    /// </summary>
    private async ValueTask<ViewResponse> RespondAsync(
        string text,
        Func<DeadLetterId, ValueTask<ViewResponse>> answer
    )
    {
        if (!DeadLetterId.TryParse(text, out var id))
        {
            return Missing(text);
        }

        try
        {
            return await answer(id);
        }
        catch (StorageException failure) when (node.Cluster?.Homes.IsLocal(id.Partition) == false)
        {
            return ViewResponse.Error(ViewResponse.NodeUnresponsive, failure.Message);
        }
    }
}
