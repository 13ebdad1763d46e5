using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Dev.Logs;

/// <summary>Identifies equal entries, which are combined in one line.</summary>
internal readonly record struct LogLineKey(LogKind Kind, uint? Node, string Source, string Text);

/// <summary>A line of the live log. It represents one or more equal entries.</summary>
internal sealed class LogLine(LogEntry first)
{
    private int _count = 1;
    private double _totalMs = first.Ms ?? 0;

    public LogEntry First => first;

    public void AddRepeat(double? ms)
    {
        _count++;
        _totalMs += ms ?? 0;
    }

    public void Print(CommandOutput output)
    {
        if (output.IsJson)
        {
            output.JsonLine(LogJson.Of(first, _count));
            return;
        }

        var (word, tone) = first.Kind switch
        {
            LogKind.Failure => ("FAIL ", Tone.Bad),
            LogKind.Warning => ("warn ", Tone.Warning),
            LogKind.Call => ("ok   ", Tone.Good),
            _ => ("     ", Tone.Plain),
        };
        // Some messages, such as the output of a build, have several lines.
        var text = first.Text.Split('\n');
        var time = first.Time.ToLocalTime().ToString("HH:mm:ss ", CultureInfo.InvariantCulture);
        output.Line(
            new Phrase(time, Tone.Quiet),
            new Phrase(word, tone),
            new Phrase(first.Node is { } node ? $"node {node} " : "", Tone.Quiet),
            new Phrase($"{first.Source} ", Tone.Strong),
            new Phrase(text[0], first.Kind == LogKind.Failure ? Tone.Bad : Tone.Plain),
            new Phrase(CountAndDuration(), Tone.Quiet)
        );
        foreach (var line in text.Skip(1))
        {
            output.Line(
                new Phrase(
                    "              " + line,
                    first.Kind == LogKind.Failure ? Tone.Bad : Tone.Plain
                )
            );
        }
    }

    private string CountAndDuration() =>
        (_count > 1 ? $" x{_count}" : "")
        + (first.Ms is null ? "" : $" {Units.Duration(_totalMs / _count)}");
}

/// <summary>Converts log entries to JSON.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UseStringEnumConverter = true
)]
[JsonSerializable(typeof(CountedEntry))]
internal sealed partial class LogJson : JsonSerializerContext
{
    /// <summary>Converts a log entry to a JSON object.</summary>
    /// <param name="entry">The log entry.</param>
    /// <param name="times">Number of equal entries since the last update.</param>
    public static JsonElement Of(LogEntry entry, int times) =>
        JsonSerializer.SerializeToElement(new CountedEntry(entry, times), Default.CountedEntry);
}

/// <summary>A log entry and the number of equal entries that it represents.</summary>
internal sealed record CountedEntry(LogEntry Entry, int Times);
