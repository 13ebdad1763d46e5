using System.Text.Json;
using Waverless.Cluster;
using Waverless.Diagnostics.Runs;
using Waverless.Views;

namespace Waverless.Hosting.Views;

/// <summary>
/// Merges the time series of several nodes. Intervals without data are filled with zeros.
/// </summary>
internal sealed class SeriesMerge(TimeProvider time) : IViewMerge
{
    public const string Points = "points";
    public const int MinutesDefault = 15;

    /// <summary>
    /// Returns the start (Unix seconds) and the step length (seconds) of a time series. The series
    /// covers the given number of minutes.
    /// </summary>
    public static (long Start, int Length) Span(long minutes, DateTimeOffset now)
    {
        var length =
            minutes * 60 <= RunLimits.StepRetentionSeconds
                ? RunLimits.StepSeconds
                : RunLimits.LongStepSeconds;
        var start = now.ToUnixTimeSeconds() - (minutes * 60);
        return (start - (start % length), length);
    }

    public void Write(
        IReadOnlyList<(NodeId Node, JsonElement Answer)> answers,
        ViewQuery query,
        Utf8JsonWriter json
    )
    {
        query.TryGetNumber("minutes", 1, long.MaxValue, MinutesDefault, out var minutes);
        var now = time.GetUtcNow();
        var (start, length) = Span(minutes, now);
        var told = answers
            .SelectMany(answer => answer.Answer.GetProperty(Points).EnumerateArray())
            .ToLookup(point => point.GetProperty("start").GetInt64());
        json.WriteNumber("stepSeconds", length);
        json.WriteString("from", NodeDetails.Utc(DateTimeOffset.FromUnixTimeSeconds(start)));
        json.WriteStartArray(Points);

        // Omit the current interval. It is incomplete, so a chart would show a false drop.
        for (var at = start; at + length <= now.ToUnixTimeSeconds(); at += length)
        {
            json.WriteStartObject();
            json.WriteString("time", NodeDetails.Utc(DateTimeOffset.FromUnixTimeSeconds(at)));
            Write(json, [.. told[at]]);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, List<JsonElement> points)
    {
        RunsJson.WriteMerged(json, points);
        var measured = points.Where(point => point.TryGetProperty("cpu", out _)).ToList();
        if (measured.Count > 0)
        {
            var cpu = measured.Average(point => point.GetProperty("cpu").GetDouble());
            json.WriteNumber("cpu", Math.Round(cpu, 4));
            json.WriteNumber(
                "memoryBytes",
                measured.Sum(point => point.GetProperty("memoryBytes").GetInt64())
            );

            // Nodes of an earlier version do not report their backlog.
            json.WriteNumber(
                "backlog",
                measured.Sum(point => point.TryGetProperty("backlog", out var n) ? n.GetInt64() : 0)
            );
        }
    }
}
