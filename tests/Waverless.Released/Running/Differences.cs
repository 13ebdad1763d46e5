using System.Globalization;
using System.Text.RegularExpressions;

namespace Waverless.Released.Running;

/// <summary>An accepted failure of a number of rows of a test method.</summary>
internal sealed record Difference(
    string Release,
    string Forms,
    string Project,
    string Method,
    string Outcome,
    string Reason
)
{
    public bool IsHang => Outcome == "hangs";

    public bool CanPass => Outcome == "varies";

    public int Rows => IsHang || CanPass ? 1 : int.Parse(Outcome, CultureInfo.InvariantCulture);

    public bool AppliesTo(Form form) =>
        form == Form.Original
            ? Reason == "conversion"
            : Forms == "both" || Forms.Equals($"{form}", StringComparison.OrdinalIgnoreCase);

    public override string ToString() => $"{Release} {Forms} {Project} {Method} {Outcome}";
}

/// <summary>The lines of differences.txt.</summary>
internal sealed partial class Differences(string file)
{
    private readonly List<Difference> _all =
    [
        .. File.ReadLines(file).Where(line => line is not ("" or ['#', ..])).Select(Parse),
    ];

    public IEnumerable<Difference> Of(Release release) =>
        _all.Where(line => line.Release == release.Name);

    private static Difference Parse(string line) =>
        Line().Match(line).Groups.Values.Select(group => group.Value).ToArray()
            is [_, var name, var forms, var project, var method, var outcome, var reason]
        && Release.All.Any(release => release.Name == name)
            ? new(name, forms, project, method, outcome, reason)
            : throw new CheckException(
                $"This line of differences.txt does not have the described format: {line}"
            );

    [GeneratedRegex(
        @"^(\S+) (both|binary|source) (\S+) (\S+) ([1-9]\d*|hangs|varies) "
            + @"(correction|wording|addition|conversion|(?<= varies )race): \S"
    )]
    private static partial Regex Line();
}
