using System.Globalization;
using Waverless.Apps;
using Waverless.Cluster.Views;
using Waverless.History;

namespace Waverless.Hosting.Views;

/// <summary>Parses the arguments of a history request.</summary>
internal static class HistoryQuery
{
    public const string Expected =
        "app, function (its name, or app/function), outcome (completed, failed, or a status such as "
        + "TimedOut), trigger (http, rpc, set, delete, expire, message, timer, host), minMs, "
        + "key (a prefix), since, until (timestamps), text, trace, after, limit (1 to 1000)";

    /// <summary>
    /// Parses the arguments. Returns false and an error message if an argument is not valid.
    /// </summary>
    public static bool TryRead(ViewQuery query, out HistoryFilter filter, out string? problem)
    {
        filter = new HistoryFilter();
        foreach (var (name, value) in query.Arguments)
        {
            if (value.Length == 0)
            {
                continue;
            }

            if (With(filter, name, value) is not { } wanted)
            {
                problem = $"The argument '{name}={value}' is not valid; expected: {Expected}.";
                return false;
            }

            filter = wanted;
        }

        problem = null;
        return true;
    }

    private static HistoryFilter? With(HistoryFilter filter, string name, string value)
    {
        switch (name)
        {
            case "app":
                return filter with { App = value };
            case "function" when FunctionAddress.TryParse(value, out var address):
                return filter with { App = address.App, Function = address.Function };
            case "function":
                return filter with { Function = value };
            case "outcome" when value is "completed" or "failed":
                return filter with { Completed = value == "completed" };
            case "outcome" when HistoryNames.Outcome(value) is { } outcome:
                return filter with { Outcome = outcome };
            case "trigger" when HistoryNames.Trigger(value) is { } trigger:
                return filter with { Trigger = trigger };
            case "minMs" when ParseDouble(value) is { } ms and >= 0 and < 1e15:
                return filter with { MicrosMin = (long)(ms * 1_000) };
            case NodeViews.NodeArgument:
                return filter with { Node = NodeViews.IdOf(value) };
            case "key":
                return filter with { KeyPrefix = value };
            case "since" when ParseMicros(value) is { } since:
                return filter with { SinceMicros = since };
            case "until" when ParseMicros(value) is { } until:
                return filter with { UntilMicros = until };
            case "text":
                return filter with { Text = value };
            case "trace" when TraceText.Parse(value) is { } trace:
                return filter with { Trace = trace };
            case "after" when HistoryCursor.TryParse(value, out var after):
                return filter with { After = after };
            case "limit" when ParseInt(value) is >= 1 and <= HistoryLimits.PageMax and var limit:
                return filter with { Limit = limit };
            default:
                return null;
        }
    }

    private static int? ParseInt(string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private static double? ParseDouble(string value) =>
        double.TryParse(
            value,
            NumberStyles.AllowDecimalPoint,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : null;

    private static long? ParseMicros(string value) =>
        DateTimeOffset.TryParse(
            value,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond
            : null;
}
