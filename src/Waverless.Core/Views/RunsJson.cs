using System.Text.Json;
using Waverless.Diagnostics.Runs;

namespace Waverless.Views;

/// <summary>
/// Reads and writes invocation counts as JSON. Between nodes, the JSON includes a histogram of run
/// times (<c>times</c>), so that percentiles can be computed after merging.
/// </summary>
internal static class RunsJson
{
    private const string Invocations = "invocations";
    private const string Failures = "failures";
    private const string ColdStarts = "coldStarts";
    private const string Rate = "ratePerSecond";
    private const string Times = "times";

    /// <summary>Returns whether a JSON value contains invocation counts.</summary>
    public static bool HasCounts(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object
        && json.TryGetProperty(Invocations, out var count)
        && count.ValueKind == JsonValueKind.Number;

    /// <summary>Writes the counts of the last minute.</summary>
    public static void Write(Utf8JsonWriter json, string name, in RunWindow window)
    {
        json.WriteStartObject(name);
        WriteMembers(json, window.Sum.ToCounts());
        json.WriteNumber(Rate, Rounded(window.RatePerSecond));
        json.WriteEndObject();
    }

    /// <summary>Writes the counts of a period.</summary>
    public static void Write(Utf8JsonWriter json, string name, in RunCounts counts)
    {
        json.WriteStartObject(name);
        WriteMembers(json, counts);
        json.WriteEndObject();
    }

    public static void WriteMembers(Utf8JsonWriter json, in RunCounts counts)
    {
        WriteCounts(json, counts.Invocations, counts.Failures, counts.ColdStarts);
        if (!counts.Times.IsEmpty)
        {
            json.WriteBase64String(Times, counts.Times.Span);
        }
    }

    /// <summary>Writes the merged counts of several nodes as properties.</summary>
    public static void WriteMerged(Utf8JsonWriter json, IEnumerable<JsonElement> told)
    {
        var sum = new RunSum();
        double? rate = null;
        foreach (var one in told)
        {
            sum.Add(Read(one));
            rate = one.TryGetProperty(Rate, out var more) ? (rate ?? 0) + more.GetDouble() : rate;
        }

        WriteMerged(json, sum);
        if (rate is { } known)
        {
            json.WriteNumber(Rate, Rounded(known));
        }
    }

    public static void WriteMerged(Utf8JsonWriter json, RunSum sum)
    {
        WriteCounts(json, sum.Invocations, sum.Failures, sum.ColdStarts);
        if (sum.HasTimes)
        {
            json.WriteNumber("p50Ms", Rounded(sum.QuantileMs(0.5)));
            json.WriteNumber("p95Ms", Rounded(sum.QuantileMs(0.95)));
            json.WriteNumber("p99Ms", Rounded(sum.QuantileMs(0.99)));
        }
    }

    public static RunCounts Read(JsonElement json) =>
        new(
            json.GetProperty(Invocations).GetInt64(),
            json.GetProperty(Failures).GetInt64(),
            json.GetProperty(ColdStarts).GetInt64(),
            json.TryGetProperty(Times, out var times) ? times.GetBytesFromBase64() : default
        );

    private static void WriteCounts(Utf8JsonWriter json, long all, long failures, long coldStarts)
    {
        json.WriteNumber(Invocations, all);
        json.WriteNumber(Failures, failures);
        json.WriteNumber(ColdStarts, coldStarts);
    }

    private static double Rounded(double value) => Math.Round(value, 3);
}
