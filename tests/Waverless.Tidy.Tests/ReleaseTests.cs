using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Waverless.Tidy;

/// <summary>Checks the build files of the projects that are released.</summary>
public sealed partial class ReleaseTests
{
    private static readonly string[] Folders = ["src", "sdk/dotnet", "eng"];

    [Fact]
    public void Shipped_projects_include_nothing_from_samples_tests_or_benchmarks() =>
        Assert.Empty(
            from file in BuildFiles()
            from element in XDocument.Load(file).Descendants()
            from value in element.Attributes().Select(one => one.Value).Append(element.Value)
            where UnshippedFolder().IsMatch(value)
            select $"{file}: {value}"
        );

    [Fact]
    public void The_version_is_set_once_and_has_the_first_section_of_the_changelog()
    {
        var version = Assert.Single(
            from file in BuildFiles()
            from element in XDocument.Load(file).Descendants("PropertyGroup").Elements()
            where element.Name.LocalName is "Version" or "VersionPrefix" or "PackageVersion"
            select element.Value
        );

        Assert.Equal(
            $"## {version}",
            Repository.Lines("CHANGELOG.md").First(line => line is ['#', '#', ' ', ..])
        );
    }

    /// <summary>A restore on another platform would change such a file.</summary>
    [Theory]
    [InlineData("src")]
    [InlineData("tests")]
    [InlineData("samples")]
    [InlineData("benchmarks")]
    public void No_lock_file_has_a_runtime_identifier(string folder) =>
        Assert.DoesNotContain(
            Directory.EnumerateFiles(
                Path.Combine(Repository.Root, folder),
                "packages.lock.json",
                SearchOption.AllDirectories
            ),
            file => File.ReadAllText(file).Contains("\"net10.0/", StringComparison.Ordinal)
        );

    private static IEnumerable<string> BuildFiles() =>
        Files("*")
            .Concat(Directory.EnumerateFiles(Repository.Root))
            .Where(file => Path.GetExtension(file) is ".csproj" or ".props" or ".targets");

    private static IEnumerable<string> Files(string pattern) =>
        Folders.SelectMany(folder =>
            Directory.EnumerateFiles(
                Path.Combine(Repository.Root, folder),
                pattern,
                new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 }
            )
        );

    [GeneratedRegex(@"\b(samples|tests|benchmarks)[/\\]")]
    private static partial Regex UnshippedFolder();
}
