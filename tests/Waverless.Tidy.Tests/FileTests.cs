using System.Text.RegularExpressions;

namespace Waverless.Tidy;

public sealed partial class FileTests
{
    private const int LineCharsMax = 110;
    private const int FolderFilesMax = 25;

    private static readonly string[] Everywhere = ["src", "tests", "samples", "benchmarks"];

    [Fact]
    public void No_source_folder_exceeds_the_file_count_limit() =>
        Assert.Empty(
            from file in Repository.CSharp("src")
            group file by Path.GetDirectoryName(file) into folder
            where folder.Count() > FolderFilesMax
            select $"{folder.Key}: {folder.Count()} files"
        );

    [Fact]
    public void No_line_is_longer_than_the_cap() =>
        Assert.Empty(
            from file in Repository.CSharp(Everywhere)
            from line in Repository.Lines(file).Select((text, index) => (text, Number: index + 1))
            where line.text.Length > LineCharsMax
            select $"{file}:{line.Number}: {line.text.Length} characters"
        );

    [Fact]
    public void No_type_has_a_forbidden_name() =>
        Assert.Empty(
            from file in Repository.CSharp(Everywhere)
            from Match match in ForbiddenName().Matches(Repository.Text(file))
            select $"{file}: {match.Value}"
        );

    [Fact]
    public void No_file_contains_a_marker_for_unfinished_work() =>
        Assert.Empty(
            from file in Repository.CSharp(Everywhere)
            where !file.StartsWith("tests/Waverless.Tidy.Tests/", StringComparison.Ordinal)
            from line in Repository.Lines(file).Select((text, index) => (text, Number: index + 1))
            where Unfinished().IsMatch(line.text)
            select $"{file}:{line.Number}: {line.text.Trim()}"
        );

    /// <summary>Otherwise, warnings of the node would not fail its tests.</summary>
    [Fact]
    public void Nodes_that_tests_build_without_a_host_have_checked_loggers() =>
        Assert.Empty(
            from file in Repository.CSharp("tests")
            let text = Repository.Text(file)
            where text.Contains("new NodeParts", StringComparison.Ordinal)
            where !text.Contains("new CheckedLoggers()", StringComparison.Ordinal)
            select file
        );

    [Fact]
    public void No_file_names_a_path_of_a_developers_machine() =>
        Assert.Empty(
            from file in Repository.CSharp(Everywhere)
            where !file.StartsWith("tests/Waverless.Tidy.Tests/", StringComparison.Ordinal)
            where Repository.Text(file).Contains("/work/", StringComparison.Ordinal)
            select file
        );

    [GeneratedRegex(
        @"\b(class|record|struct|interface)\s+[A-Za-z]*(Manager|Helpers?|Utils?|Utilities)\b"
    )]
    private static partial Regex ForbiddenName();

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b|NotImplementedException|^\s*//[^/].*;\s*$")]
    private static partial Regex Unfinished();
}
