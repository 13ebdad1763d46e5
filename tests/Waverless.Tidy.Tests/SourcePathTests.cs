using System.Text.RegularExpressions;

namespace Waverless.Tidy;

/// <summary>The pages for contributors name only files and folders that exist.</summary>
public sealed partial class SourcePathTests
{
    [Theory]
    [InlineData("docs/internals/architecture.md")]
    [InlineData("docs/internals/packages.md")]
    [InlineData("docs/internals/seams.md")]
    [InlineData("CONTRIBUTING.md")]
    public void Source_paths_named_in_the_docs_exist(string page)
    {
        var paths = SourcePath().Matches(Repository.Text(page));

        Assert.NotEmpty(paths);
        Assert.Empty(
            from Match path in paths
            where !Path.Exists(Path.Combine(Repository.Root, path.Value))
            select path.Value
        );
    }

    /// <summary>Matches paths that begin at the root of the repository.</summary>
    [GeneratedRegex(
        @"(?<![\w./-])(?:src|sdk|tests|docs|eng|deploy|samples|benchmarks|\.ci)/[\w./-]*\w"
    )]
    private static partial Regex SourcePath();
}
