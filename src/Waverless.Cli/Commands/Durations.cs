using System.CommandLine;
using System.Globalization;

namespace Waverless.Cli.Commands;

/// <summary>
/// Parses durations in the format of manifests, such as <c>500ms</c> and <c>15m</c>.
/// </summary>
internal static class Durations
{
    public const string Expected = "a duration such as 500ms, 30s, 15m, 2h or 1d";

    private static readonly (string Unit, double Ms)[] Units =
    [
        ("ms", 1),
        ("s", 1_000),
        ("m", 60_000),
        ("h", 3_600_000),
        ("d", 86_400_000),
    ];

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

                result.AddError($"{name} is '{text}'; expected {Expected}.");
                return null;
            },
        };

    public static bool TryParse(string text, out TimeSpan time)
    {
        time = default;
        var digits = text.TakeWhile(c => char.IsAsciiDigit(c) || c == '.').Count();
        var unit = Array.Find(Units, unit => unit.Unit == text[digits..]);
        if (
            unit.Unit is null
            || !double.TryParse(
                text.AsSpan(0, digits),
                NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture,
                out var number
            )
            || number * unit.Ms > int.MaxValue * 1_000.0
        )
        {
            return false;
        }

        time = TimeSpan.FromMilliseconds(number * unit.Ms);
        return true;
    }
}
