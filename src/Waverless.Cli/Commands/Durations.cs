using System.CommandLine;
using Waverless.Apps.Reading;

namespace Waverless.Cli.Commands;

/// <summary>
/// Parses durations in the format of manifests, such as <c>500ms</c> and <c>15m</c>.
/// </summary>
internal static class Durations
{
    public const string Expected = "a duration such as 500ms, 30s, 15m, 2h or 1d";

    public static Option<TimeSpan?> Option(string name, string description) =>
        new(name)
        {
            Description = description,
            HelpName = "TIME",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (TryParse(text, out var time))
                {
                    return time;
                }

                var hint =
                    text.Contains(':', StringComparison.Ordinal)
                    && DurationSyntax.FindAmbiguity(text) is { } reason
                        ? $", {reason}"
                        : "";
                result.AddError($"{name} is '{text}'{hint}; expected {Expected}.");
                return null;
            },
        };

    public static bool TryParse(string text, out TimeSpan time)
    {
        var parsed = DurationSyntax.Parse(text);
        time = parsed ?? default;
        return parsed?.TotalSeconds <= int.MaxValue;
    }
}
