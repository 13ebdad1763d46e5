using System.CommandLine;
using System.Globalization;

namespace Waverless.Cli.Commands;

/// <summary>Parses a point in time, given as a time or as an age such as <c>15m</c>.</summary>
internal static class Timestamps
{
    public static Option<string?> Option(string name, string description) =>
        new(name)
        {
            Description = $"{description}, such as 2026-12-17T09:30:00Z, or an age such as 15m",
            HelpName = "WHEN",
        };

    /// <summary>Also refuses a date in which day and month could be confused.</summary>
    public static string? GetExactTimestamp(this CommandRun run, Option<string?> option) =>
        run.Get(option) is { } text
        && !Durations.TryParse(text, out _)
        && text is not [>= '0' and <= '9', _, _, _, '-', _, _, '-', ..]
            ? throw Invalid(option, text)
            : run.GetTimestamp(option);

    /// <summary>Returns the time in the format of the API. Null if the option is not set.</summary>
    /// <exception cref="ToolException">The value is neither a time nor an age.</exception>
    public static string? GetTimestamp(this CommandRun run, Option<string?> option)
    {
        if (run.Get(option) is not { } text)
        {
            return null;
        }

        // 09:30:00 is a time of day, not an age.
        var moment =
            !text.Contains(':', StringComparison.Ordinal) && Durations.TryParse(text, out var ago)
                ? run.Terminal.Time.GetUtcNow() - ago
            : DateTimeOffset.TryParse(
                text,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal,
                out var time
            )
                ? time
            : throw Invalid(option, text);
        return moment.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
    }

    private static ToolException Invalid(Option option, string text) =>
        ToolException.Usage(
            $"{option.Name} is '{text}'; expected a time such as 2026-12-17T09:30:00Z, or "
                + $"an age: {Durations.Expected}."
        );
}
