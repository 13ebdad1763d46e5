using System.Text.RegularExpressions;

namespace Waverless.Released.Building;

/// <summary>Counts the test methods and the manual's examples in the projects of a release.</summary>
internal static partial class Inventory
{
    public static int CountTests(IEnumerable<string> projects) =>
        Code(projects).Sum(code => Test().Count(code));

    /// <summary>Returns the C# blocks of the manual, and how many of them the projects contain.</summary>
    public static (int All, int Taken) CountExamples(string root, IEnumerable<string> projects)
    {
        var code = Blank().Replace(string.Concat(Code(projects)), "");
        var examples = Repository
            .Files(root, "*.md", "docs")
            .Append(Path.Combine(root, "README.md"))
            .SelectMany(page => Example().Matches(File.ReadAllText(page)))
            .Select(match => Blank().Replace(match.Groups[1].Value, ""))
            .ToList();
        return (
            examples.Count,
            examples.Count(example => code.Contains(example, StringComparison.Ordinal))
        );
    }

    private static IEnumerable<string> Code(IEnumerable<string> projects) =>
        from project in projects
        from file in Repository.Files(Path.GetDirectoryName(project)!, "*.cs", ".")
        select File.ReadAllText(file);

    [GeneratedRegex(@"^ *\[\w*(Fact|Theory)\b", RegexOptions.Multiline)]
    private static partial Regex Test();

    [GeneratedRegex(
        "^```csharp[^\n]*\n(.*?)^```",
        RegexOptions.Singleline | RegexOptions.Multiline
    )]
    private static partial Regex Example();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blank();
}
