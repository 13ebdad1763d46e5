using System.Globalization;
using System.Text.Json;
using Waverless.Cluster;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// Merges the logs of several nodes by time. The position in the merged log has the form
/// <c>1:17,2:4</c>: the id of each node and the number of its last entry.
/// </summary>
internal sealed class MergedLogs : IViewMerge
{
    public const string Lines = "lines";
    public const string Last = "last";
    public const string Time = "time";
    public const string Position = "position";

    public static MergedLogs Instance { get; } = new();

    /// <summary>
    /// Returns whether the value of the query parameter <c>since</c> is a log position, such as
    /// <c>1:17,2:4</c>, rather than a time.
    /// </summary>
    public static bool IsPosition(string? text) =>
        text?.All(c => char.IsAsciiDigit(c) || c is ':' or ',') == true;

    /// <summary>
    /// Returns the number of the last entry that was read from a node. For example, the log position
    /// <c>1:17,2:4</c> gives 17 for node 1. Returns null if the text is not a log position.
    /// </summary>
    public static long? PositionOf(string? text, uint node)
    {
        if (text is null || !IsPosition(text))
        {
            return null;
        }

        foreach (var part in text.Split(','))
        {
            if (
                part.Split(':') is [var id, var number]
                && id == node.ToString(CultureInfo.InvariantCulture)
                && long.TryParse(
                    number,
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out var at
                )
            )
            {
                return at;
            }
        }

        return 0;
    }

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        ViewPage.Read(query, out var page);
        var all = answers
            .SelectMany(answer =>
                answer
                    .Answer.GetProperty(Lines)
                    .EnumerateArray()
                    .Select(line => (answer.Node, line))
            )
            .OrderBy(item => item.line.GetProperty(Time).GetString(), StringComparer.Ordinal)
            .ToList();

        // Do not truncate the list for a client that follows the log. Its next request starts after
        // all of these entries, so the client would never receive the omitted ones.
        var shown = IsPosition(query["since"]) ? all : all.TakeLast(page.Limit);
        json.WriteStartArray(Lines);
        foreach (var (node, line) in shown)
        {
            json.WriteStartObject();
            json.WriteNumber("node", node.Value);
            foreach (var member in line.EnumerateObject())
            {
                member.WriteTo(json);
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteString(
            Position,
            string.Join(
                ',',
                answers.Select(answer => $"{answer.Node}:{answer.Answer.GetProperty(Last)}")
            )
        );
    }
}
