using System.Text.RegularExpressions;

namespace Waverless.Tidy;

/// <summary>Links between pages of the documentation lead to a file and a heading.</summary>
public sealed partial class LinkTests
{
    [Fact]
    public void Links_between_pages_lead_to_a_heading_that_exists()
    {
        var pages = new[] { "docs", "deploy", "src", "tests/Waverless.Core.Tests" }
            .SelectMany(folder =>
                Directory.EnumerateFiles(
                    Path.Combine(Repository.Root, folder),
                    "*.md",
                    SearchOption.AllDirectories
                )
            )
            .Where(page => !page.Contains("node_modules", StringComparison.Ordinal))
            .Concat(Directory.EnumerateFiles(Repository.Root, "*.md"));
        Assert.Empty(
            from page in pages
            from Match link in Link().Matches(Prose(page))
            let target = link.Groups[1].Value.Split('#')
            let file = target[0].Length == 0
                ? page
                : Path.GetFullPath(target[0], Path.GetDirectoryName(page)!)
            where !IsThere(file, target.ElementAtOrDefault(1))
            select $"{Path.GetRelativePath(Repository.Root, page)}: {link.Groups[1].Value}"
        );
    }

    [Theory]
    [InlineData("docs/README.md")]
    [InlineData("docs/toc.yml")]
    public void The_index_lists_every_page_of_the_manual(string index) =>
        Assert.Empty(
            from folder in Directory.EnumerateDirectories(Path.Combine(Repository.Root, "docs"))
            from file in Directory.EnumerateFiles(folder, "*.md")
            let page = $"{Path.GetFileName(folder)}/{Path.GetFileName(file)}"
            where !Repository.Text(index).Contains(page, StringComparison.Ordinal)
            select page
        );

    private static bool IsThere(string file, string? anchor) =>
        anchor is null || !file.EndsWith(".md", StringComparison.Ordinal)
            ? Path.Exists(file)
            : File.Exists(file) && Anchors(Prose(file)).Contains(anchor);

    private static IEnumerable<string> Anchors(string text) =>
        Heading()
            .Matches(text)
            .Select(heading => Dropped().Replace(heading.Groups[1].Value.ToLowerInvariant(), ""))
            .Select(heading => heading.Replace(' ', '-'))
            .Concat(Named().Matches(text).Select(anchor => anchor.Groups[1].Value));

    private static string Prose(string page) => Code().Replace(File.ReadAllText(page), "");

    [GeneratedRegex("^```.*?^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Code();

    [GeneratedRegex(@"\]\((?!\w+:)([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"^#+ (.+?)\s*$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex("<a id=\"([^\"]+)\"")]
    private static partial Regex Named();

    /// <summary>Characters that an anchor does not contain.</summary>
    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Dropped();
}
