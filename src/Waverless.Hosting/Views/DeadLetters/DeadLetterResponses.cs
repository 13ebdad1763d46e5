using System.Text;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Letters;
using Waverless.Cluster.Views;
using Waverless.Events;
using Waverless.Hosting.Api;
using Waverless.Hosting.Tenancy;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Tenancy;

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
            ? await node.Commits.Lockouts.ReadWholeAsync<ViewResponse>(
                wanted.App,
                TenantRows.Selected,
                async () =>
                    await views.ReadAsync(
                        query[NodeViews.NodeArgument],
                        id => LettersOf(id).ListAsync(wanted with { WithoutPayload = true }, ct),
                        (pages, silent) =>
                        {
                            var (letters, next) = MergedDeadLetters.Of(pages, wanted.Limit);
                            return PageOf(
                                node,
                                letters.Select(one => (one.Node.Value, one.Letter)),
                                next,
                                silent
                            );
                        }
                    )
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
                (counts, silent) => Changed(isReplay, counts.Sum(count => count.Value), silent)
            )
            : refused;

    /// <summary>Returns a dead letter with its payload and errors.</summary>
    public ValueTask<ViewResponse> FindAsync(string text, CancellationToken ct) =>
        RespondAsync(
            text,
            async id => Of(node, await Confine(node.DeadLetters).FindAsync(id, ct), text)
        );

    /// <summary>Replays or drops a dead letter.</summary>
    public ValueTask<ViewResponse> ChangeAsync(string text, bool isReplay, CancellationToken ct) =>
        RespondAsync(
            text,
            async id =>
                await (
                    isReplay
                        ? Confine(node.DeadLetters).ReplayAsync(id, ct)
                        : Confine(node.DeadLetters).DropAsync(id, ct)
                )
                    ? Changed(isReplay, 1, silent: null)
                    : Missing(text)
        );

    /// <summary>
    /// Returns a dead letter with its payload and errors, or an error if it does not exist.
    /// </summary>
    public static ViewResponse Of(Node node, DeadLetter? letter, string id) =>
        letter is null
            ? Missing(id)
            : ApiJson.ResponseOf(
                DetailOf(node, DeadLetterMask.Apply(node.Catalog.Current, letter))
            );

    /// <summary>Returns a page of dead letters. The node 0 is omitted.</summary>
    public static ViewResponse PageOf(
        Node node,
        IEnumerable<(uint Node, DeadLetter Letter)> letters,
        DeadLetterId? next,
        uint[]? silent
    )
    {
        var page = letters.Select(one => Describe(node, one.Letter, new DeadLetterInfo(one.Node)));
        return ApiJson.ResponseOf(
            new DeadLetterList([.. page], next?.ToString()) { Silent = silent }
        );
    }

    public static ViewResponse Missing(string id) =>
        ViewResponse.Error(
            ViewResponse.NotFound,
            $"There is no dead letter '{id}'; expected an id from the list of dead letters."
        );

    private static ViewResponse Changed(bool isReplay, int count, uint[]? silent)
    {
        MergedResponse changed = isReplay ? new ReplayedCount(count) : new DroppedCount(count);
        return ApiJson.ResponseOf(changed with { Silent = silent });
    }

    private static DeadLetterDetail DetailOf(Node node, DeadLetter letter)
    {
        var payload = letter.Record.Payload.Span;
        if (letter.Record.Stored is { Length: var bytes })
        {
            var size = Encoding.UTF8.GetBytes($"({bytes} bytes in an object)");
            payload = (byte[])[.. payload, .. size];
        }

        var errors = letter.Record.Errors.Select(error => new AttemptInfo(
            error.Attempt,
            DeadLetterJson.TimeOf(error.TimeMs),
            ErrorClasses.Name(error.Class),
            error.Text
        ));
        var detail = new DeadLetterDetail(
            payload.IsEmpty ? null : UserData.TextOf(payload),
            UserData.BinaryOf(payload),
            [.. errors],
            letter.Record.StackTrace
        )
        {
            NamedPayload = new NamedPayloads(node.Catalog.Current, letter.Function).OfInput(
                letter.Record.Body
            ),
            Job = JobTag.Of(letter.Record) is { Caller: null } tag
                ? new JobId(tag.Key, letter.Id.Partition).ToString()
                : null,
        };
        return Describe(node, letter, detail);
    }

    private static T Describe<T>(Node node, DeadLetter letter, T response)
        where T : DeadLetterFields =>
        response with
        {
            Id = letter.Id.ToString(),
            Tenant = TenantRows.IdOf(
                node.Catalog.Current.TenantOf(letter.Function.App, letter.Record)
            ),
            Function = letter.Function.ToString(),
            Event = letter.Event.ToString(),
            Kind = letter.Record.Kind.ToString(),
            Key = letter.Key is { } text ? UserData.TextOf(text.Span) : null,
            KeyBase64 = letter.Key is { } binary ? UserData.BinaryOf(binary.Span) : null,
            Parked = letter.IsParked,
            Attempts = letter.Record.Attempt,
            CreatedAt = DeadLetterJson.TimeOf(letter.Record.CreatedMs),
            FailedAt = DeadLetterJson.TimeOf(letter.FailedMs),
            Error = ErrorClasses.Name(letter.Error),
            Reason = letter.LastError?.Text ?? letter.Record.LastError,
        };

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
        Confine(node.Cluster is { } cluster ? cluster.DeadLetters.Of(id) : node.OwnDeadLetters);

    private IDeadLetters Confine(IDeadLetters all) =>
        TenantRows.Selected is null
            ? all
            : new TenantDeadLetters(node, node.Parts.Contexts.Tenants!) { All = all };

    /// <summary>
    /// Handles a request for one dead letter. Returns an error if the id is invalid or the node that
    /// stores the dead letter does not respond.
    /// </summary>
    private async ValueTask<ViewResponse> RespondAsync(
        string text,
        Func<DeadLetterId, ValueTask<ViewResponse>> response
    )
    {
        if (!DeadLetterId.TryParse(text, out var id))
        {
            return Missing(text);
        }

        try
        {
            return await response(id);
        }
        catch (StorageException failure) when (node.Cluster?.Owners.IsLocal(id.Partition) == false)
        {
            return ViewResponse.Error(ViewResponse.NodeUnresponsive, failure.Message);
        }
    }
}
