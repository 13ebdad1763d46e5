using System.Text.RegularExpressions;

namespace Waverless.Tidy;

/// <summary>The setups that users copy from the manual and from <c>deploy</c> are safe.</summary>
public sealed partial class SetupTests
{
    [Fact]
    public void Every_example_that_adds_Waverless_sets_the_level()
    {
        var setups = (
            from page in Find("*.md", "docs", "deploy", "samples", "sdk", "src").Append("README.md")
            from Match block in CodeBlock().Matches(Repository.Text(page))
            where block.Value.Contains("AddWaverless(", StringComparison.Ordinal)
            select (Page: page, Code: block.Value)
        ).ToList();

        Assert.NotEmpty(setups);
        Assert.Empty(
            from setup in setups
            where !setup.Code.Contains("UseDefaults(\"1.3\")", StringComparison.Ordinal)
            select $"{setup.Page}: add UseDefaults(\"1.3\") to the example that calls AddWaverless."
        );
    }

    [Theory]
    [InlineData("deploy/ansible/templates/host.service.j2")]
    [InlineData("deploy/container/Dockerfile")]
    [InlineData("deploy/container/compose.yaml")]
    [InlineData("deploy/kubernetes/shop.yaml")]
    public void A_deployment_requires_a_key_from_local_callers(string file)
    {
        var text = Repository.Text(file);

        Assert.Matches(@"Waverless__Http__RequireApiKeyOnLoopback\W+(value\W+)?true", text);
        Assert.DoesNotMatch("LoopbackRole|AllowAnonymousMetrics", text);
    }

    [Fact]
    public void The_image_starts_the_host_without_a_shell() =>
        Assert.StartsWith(
            "ENTRYPOINT [\"dotnet\", ",
            Assert.Single(
                Repository.Lines("deploy/container/Dockerfile"),
                line => line.StartsWith("ENTRYPOINT", StringComparison.Ordinal)
            ),
            StringComparison.Ordinal
        );

    private static IEnumerable<string> Find(string pattern, params string[] folders) =>
        from folder in folders
        from file in Directory.EnumerateFiles(
            Path.Combine(Repository.Root, folder),
            pattern,
            SearchOption.AllDirectories
        )
        where !file.Contains("node_modules", StringComparison.Ordinal)
        select Path.GetRelativePath(Repository.Root, file);

    [GeneratedRegex("^ *```.*?^ *```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex CodeBlock();
}
