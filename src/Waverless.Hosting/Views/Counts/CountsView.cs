using System.Text.Json;
using Waverless.Cluster;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>Views <c>counts/workflows</c> and <c>counts/jobs</c>: the numbers by state.</summary>
internal sealed class CountsView(StateCounter counter) : INodeView, IViewMerge
{
    private const string States = "states";
    private const string CountedAt = "countedAt";
    private const string Complete = "complete";

    /// <summary>Shorter than the time for which another node waits for the view.</summary>
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(8);

    public string Name => $"counts/{counter.Kind.Name}";

    public IViewMerge? Merge => this;

    public async ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (
            query.Arguments.Keys.FirstOrDefault(name => name is not ("app" or "function")) is
            { } odd
        )
        {
            return ViewResponse.Error(
                ViewResponse.BadRequest,
                $"'{odd}' is not a valid filter; expected: app, function, node."
            );
        }

        if (await counter.ReadAsync(CountTimeout, ct) is not { } counts)
        {
            return ViewResponse.Error(
                ViewResponse.NodeUnresponsive,
                $"The node is still counting its {counter.Kind.Name}. Repeat the request."
            );
        }

        var isWanted = ListFilters.FunctionsOf(query) ?? (_ => true);
        return ViewResponse.Of(json =>
        {
            WriteStates(
                json,
                state => counts.Of(state).Where(one => isWanted(one.Function)).Sum(one => one.All)
            );
            json.WriteString(CountedAt, NodeDetails.Utc(counts.CountedAt));
            json.WriteBoolean(Complete, counts.IsComplete);
        });
    }

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        var all = answers.Select(one => one.Answer).ToList();
        WriteStates(
            json,
            state => all.Sum(one => one.GetProperty(States).GetProperty(state).GetInt64())
        );
        json.WriteString(
            CountedAt,
            NodeDetails.Utc(all.Min(one => one.GetProperty(CountedAt).GetDateTimeOffset()))
        );
        json.WriteBoolean(Complete, all.All(one => one.GetProperty(Complete).GetBoolean()));
    }

    private void WriteStates(Utf8JsonWriter json, Func<string, long> countOf)
    {
        json.WriteStartObject(States);
        foreach (var state in counter.Kind.States)
        {
            json.WriteNumber(state, countOf(state));
        }

        json.WriteEndObject();
    }
}
