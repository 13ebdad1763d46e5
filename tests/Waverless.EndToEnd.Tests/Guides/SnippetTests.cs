using System.Reflection;
using System.Text;
using System.Text.RegularExpressions;
using Waverless.Apps;

namespace Waverless.EndToEnd.Guides;

/// <summary>
/// The code blocks in the README and the guides are equal to code that these tests compile and run,
/// and the manifests are valid.
/// </summary>
public sealed partial class SnippetTests
{
    private static readonly Lazy<string> Code = new(() =>
        Squeeze(
            string.Concat(
                from folder in new[]
                {
                    "Waverless.AspNetCore.Tests/Confining",
                    "Waverless.AspNetCore.Tests/Extending",
                    "Waverless.Buckets.Tests/Guides",
                    "Waverless.Connectors.Tests/Guides",
                    "Waverless.EntityFrameworkCore.Tests/Guides",
                    "Waverless.EntityFrameworkCore.Tests/Recipes",
                    "Waverless.EndToEnd.Tests/Guides",
                    "Waverless.EndToEnd.Tests/Delegates",
                    "Waverless.OutboxNode",
                    "Waverless.Scripts.CSharp.Tests/Guides",
                    "Waverless.Scripts.JavaScript.Tests/Guides",
                    "Waverless.Scripts.Tests/Guides",
                    "Waverless.Scripts.Tests/Recipes",
                    "Waverless.Storage.Postgres.Tests/Guides",
                    "Waverless.Storage.Postgres.Tests/Tables",
                    "Waverless.Testing.Tests/Guides",
                    "Waverless.Testing.Tests/Recipes",
                }
                from file in Directory.EnumerateFiles(Path.Combine(Root, "tests", folder)).Order()
                select File.ReadAllText(file)
            )
        )
    );

    private static string Root =>
        typeof(SnippetTests)
            .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(attribute => attribute.Key == "RepositoryRoot")
            .Value!;

    public static TheoryData<string, int, string> CSharp => Snippets("csharp");

    public static TheoryData<string, int, string> Yaml => Snippets("yaml");

    [Theory]
    [MemberData(nameof(CSharp))]
    public void Every_CSharp_snippet_in_the_docs_exists_in_the_guide_tests(
        string guide,
        int line,
        string snippet
    ) =>
        Assert.True(
            Boundary()
                .Split(snippet)
                .All(part => Code.Value.Contains(Squeeze(part), StringComparison.Ordinal)),
            $"{guide}({line}) contains code that does not exist in the folders 'Guides' of the tests."
        );

    [Theory]
    [MemberData(nameof(CSharp))]
    public void A_snippet_starts_at_the_margin_and_is_complete(
        string guide,
        int line,
        string snippet
    )
    {
        var place = $"{guide}({line})";
        var code = Comment().Replace(snippet, "").TrimEnd();

        Assert.False(
            snippet[0] is ' ' or '.' or '(',
            $"{place} is indented or starts in a statement."
        );
        Assert.True(code[^1] is ';' or '}', $"{place} ends in a statement.");
        Assert.True(
            code.AsSpan().Count('{') == code.AsSpan().Count('}'),
            $"{place} has an open block."
        );
    }

    [Theory]
    [MemberData(nameof(Yaml))]
    public void Every_manifest_snippet_in_the_docs_is_valid(string guide, int line, string snippet)
    {
        var yaml = Encoding.UTF8.GetBytes(snippet);
        var app = Path.GetFileNameWithoutExtension(guide);

        var apps = ManifestReader.Parse(yaml, $"{guide}({line})", app);

        Assert.All(apps, app => Assert.NotEmpty(app.Functions));
    }

    [Fact]
    public void Every_guide_of_a_feature_shows_code_or_a_manifest()
    {
        var shown = CSharp.Concat(Yaml).Select(row => row.Data.Item1).ToHashSet();
        Assert.Superset(
            new HashSet<string>([
                "README.md",
                "docs/guides/backup.md",
                "docs/guides/data.md",
                "docs/guides/delegates.md",
                "docs/guides/failures.md",
                "docs/reference/http.md",
                "docs/guides/idempotency.md",
                "docs/reference/manifest.md",
                "docs/guides/messages.md",
                "docs/guides/postgres.md",
                "docs/guides/testing.md",
                "docs/guides/timers.md",
                "docs/guides/transactions.md",
            ]),
            shown
        );
    }

    private static TheoryData<string, int, string> Snippets(string language)
    {
        var rows = new TheoryData<string, int, string>();
        var guides = Directory
            .EnumerateFiles(Path.Combine(Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Order();
        var packages = Directory
            .EnumerateDirectories(Path.Combine(Root, "src"))
            .Select(folder => Path.Combine(folder, "README.md"))
            .Where(File.Exists);
        foreach (var file in guides.Concat(packages).Prepend(Path.Combine(Root, "README.md")))
        {
            var text = File.ReadAllText(file);
            foreach (Match match in Fence().Matches(text))
            {
                if (match.Groups[1].Value == language)
                {
                    var line = text.AsSpan(0, match.Index).Count('\n') + 1;
                    var guide = Path.GetRelativePath(Root, file).Replace('\\', '/');
                    rows.Add(guide, line, match.Groups[2].Value);
                }
            }
        }

        return rows;
    }

    // Ignores line breaks, indentation and trailing commas.
    private static string Squeeze(string code) => Blank().Replace(code, "");

    [GeneratedRegex("^```(\\w+)\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Fence();

    /// <summary>
    /// A using directive, or the start of a class with functions. Both are apart from the other code in a
    /// test's file.
    /// </summary>
    [GeneratedRegex(@"^(using [\w.]+;)$|^(?=\[Functions\()", RegexOptions.Multiline)]
    private static partial Regex Boundary();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Blank();

    [GeneratedRegex(@"\s// .*")]
    private static partial Regex Comment();
}
