using System.Globalization;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.History;

/// <summary>Prints log lines of functions and nodes.</summary>
internal static class LogLine
{
    public static void Print(CommandOutput output, NodeResponse<LogLineInfo> response)
    {
        if (output.IsJson)
        {
            output.JsonLine(response.Json);
            return;
        }

        var line = response.Value;
        Print(
            output,
            line.Time,
            line.Level,
            (line.Function ?? line.App ?? line.Category)
                + (line.Tenant is { } tenant ? $" [{tenant}]" : ""),
            line.Text,
            line.Exception
        );
    }

    public static void Print(
        CommandOutput output,
        Timestamp written,
        string level,
        string? source,
        string message,
        string? exception = null
    )
    {
        var time = written.Time?.UtcDateTime;
        // Some messages, such as a stack trace, have several lines.
        var text = message.TrimEnd().Split('\n');
        output.Line(
            new(time?.ToString("HH:mm:ss.fff ", CultureInfo.InvariantCulture), Tone.Quiet),
            new($"{Short(level), -5}", ToneOf(level)),
            new($" {source}: ", Tone.Strong),
            text[0]
        );
        foreach (var part in text.Skip(1).Concat(exception?.Split('\n') ?? []))
        {
            output.Line(new Phrase("    " + part.TrimEnd('\r'), Tone.Quiet));
        }
    }

    private static string Short(string level) =>
        level.ToLowerInvariant() switch
        {
            "information" => "info",
            "warning" => "warn",
            "critical" => "crit",
            var word => word,
        };

    private static Tone ToneOf(string level) =>
        level.ToLowerInvariant() switch
        {
            "error" or "critical" => Tone.Bad,
            "warning" => Tone.Warning,
            "information" => Tone.Good,
            _ => Tone.Quiet,
        };
}
