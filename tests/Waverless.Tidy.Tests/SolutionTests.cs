using System.Text.RegularExpressions;

namespace Waverless.Tidy;

/// <summary>The configuration Debug builds only some projects, so CI depends on the other two.</summary>
public sealed partial class SolutionTests
{
    private static readonly string Solution = Repository.Text("Waverless.sln");

    [Theory]
    [InlineData("All|Any CPU.Build.0 = Debug")]
    [InlineData("Release|Any CPU.Build.0 = Release")]
    public void The_complete_configurations_build_every_project(string mapping) =>
        Assert.All(
            Project().Matches(Solution),
            project =>
                Assert.Contains(
                    $"{project.Groups["id"]}.{mapping}",
                    Solution,
                    StringComparison.Ordinal
                )
        );

    [Fact]
    public void Every_test_project_is_in_the_solution() =>
        Assert.Empty(
            Directory
                .GetDirectories(Path.Combine(Repository.Root, "tests"), "*.Tests")
                .Select(Path.GetFileName)
                .Except(Project().Matches(Solution).Select(project => project.Groups["name"].Value))
        );

    [GeneratedRegex("""(?<name>[\w.]+)\.csproj", "(?<id>\{[^}]+\})""")]
    private static partial Regex Project();
}
