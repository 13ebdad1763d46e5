using System.Text.Json;
using System.Text.RegularExpressions;

namespace Waverless.Tidy;

/// <summary>An assembly that was compiled with a release does not load with a lower dependency.</summary>
public sealed partial class ReleasedDependencyTests
{
    private const string List = "eng/released/dependencies.txt";
    private const string Baseline = "Baseline.";

    [Fact]
    public void No_dependency_of_a_released_package_is_lowered_or_dropped()
    {
        var lines = Repository.Lines(List).ToLookup(line => line.StartsWith('#'));
        var packages = Directory
            .EnumerateFiles(Path.Combine(Repository.Root, "eng/released"), $"{Baseline}*.nupkg")
            .Select(file => Path.GetFileNameWithoutExtension(file)[Baseline.Length..])
            .ToDictionary(package => package, DependenciesOf, StringComparer.OrdinalIgnoreCase);

        Assert.NotEmpty(lines[false]);
        Assert.All(
            lines[false].Select(line => line.Split(' ')),
            released =>
            {
                var now = packages[released[0]].GetValueOrDefault(released[1]);
                Assert.True(
                    now >= Version.Parse(released[2]),
                    $"{released[0]} was released with {released[1]} {released[2]}, and now has "
                        + $"{now?.ToString() ?? "no such dependency"}. Restore the version or the reference."
                );
            }
        );

        if (Environment.GetEnvironmentVariable("WAVERLESS_RECORD_RELEASE") == "1")
        {
            var own =
                from package in packages
                from dependency in package.Value
                where
                    !package.Value.Keys.Any(other =>
                        packages.GetValueOrDefault(other)?.Contains(dependency) == true
                    )
                select $"{package.Key} {dependency.Key} {dependency.Value}";
            File.WriteAllLines(
                Path.Combine(Repository.Root, List),
                [.. lines[true], .. own.Order(StringComparer.Ordinal)]
            );
        }
    }

    [Theory]
    [InlineData("Wasmtime")]
    [InlineData("RocksDB")]
    public void The_build_of_a_host_expects_the_native_library_that_is_tested(string package)
    {
        var version = DependenciesOf("Waverless.Hosting")[package];

        Assert.Matches(
            $"'{package}'\\)\\)\"\\s+Lowest=\"{version}\"\\s+Below=\"{version.Major}.{version.Minor + 1}\"",
            Repository.Text("src/Waverless.Hosting/Build/Waverless.Hosting.targets")
        );
    }

    /// <summary>Returns the direct and transitive dependencies. A project has the version 0.0.</summary>
    private static Dictionary<string, Version> DependenciesOf(string package)
    {
        var folder = Directory.Exists(Path.Combine(Repository.Root, "src", package))
            ? "src"
            : "sdk/dotnet";
        using var file = JsonDocument.Parse(
            Repository.Text($"{folder}/{package}/packages.lock.json")
        );
        return file
            .RootElement.GetProperty("dependencies")
            .EnumerateObject()
            .First()
            .Value.EnumerateObject()
            .Where(dependency => !BuildTool().IsMatch(dependency.Name))
            .ToDictionary(
                dependency => dependency.Name,
                dependency =>
                    dependency.Value.TryGetProperty("resolved", out var version)
                        ? Version.Parse(version.GetString()!)
                        : new(0, 0),
                StringComparer.OrdinalIgnoreCase
            );
    }

    [GeneratedRegex(@"Analyzers$|^Grpc\.Tools$|^Microsoft\.(NET|DotNet|Sbom)\.")]
    private static partial Regex BuildTool();
}
