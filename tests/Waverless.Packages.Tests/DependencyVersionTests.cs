using System.IO.Compression;
using System.IO.Enumeration;
using System.Xml.Linq;

namespace Waverless.Packages;

/// <summary>The versions of other packages that a host must have.</summary>
public sealed class DependencyVersionTests
{
    private readonly Feed _feed;

    public DependencyVersionTests(Feed feed)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The packages are only made on Linux.");
        _feed = feed;
    }

    /// <summary>Transitive pinning can turn the version that a test needs into a requirement.</summary>
    [FullRunFact]
    public void Packages_require_the_versions_that_the_manual_lists()
    {
        var rows = File.ReadLines(Path.Combine(Feed.Repository, "docs/reference/dependencies.md"))
            .Select(line => line.Replace('`', ' ').Split('|', StringSplitOptions.TrimEntries))
            .ToList();

        Assert.All(
            Dependencies(),
            dependency =>
                Assert.True(
                    rows.Exists(row =>
                        row is [_, var pattern, var version, ..]
                        && FileSystemName.MatchesSimpleExpression(pattern, dependency.Id)
                        && version == dependency.Version
                    ),
                    $"docs/reference/dependencies.md does not list {dependency}."
                )
        );
    }

    /// <summary>In a web project, NuGet would ignore the packages that ASP.NET Core contains.</summary>
    [FullRunFact]
    public async Task A_library_that_pins_the_lowest_versions_restores()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_feed.Folder, "pinned")).FullName;
        var pins = Dependencies()
            .OrderByDescending(pin => Version.Parse(pin.Version))
            .DistinctBy(pin => pin.Id)
            .Select(pin => $"""<PackageVersion Include="{pin.Id}" Version="{pin.Version}" />""");
        await File.WriteAllTextAsync(
            Path.Combine(folder, "Directory.Packages.props"),
            $"""
            <Project>
              <PropertyGroup>
                <ManagePackageVersionsCentrally>true</ManagePackageVersionsCentrally>
                <CentralPackageTransitivePinningEnabled>true</CentralPackageTransitivePinningEnabled>
              </PropertyGroup>
              <ItemGroup>{string.Concat(pins)}</ItemGroup>
            </Project>
            """
        );
        await File.WriteAllTextAsync(
            Path.Combine(folder, "pinned.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup>
              <ItemGroup>
                <PackageReference
                  Include="Waverless.AspNetCore;Waverless.EntityFrameworkCore.Postgres;Waverless.RabbitMQ"
                  VersionOverride="{_feed.Version}" />
                <PackageReference
                  Include="Waverless.Storage.Azure;Waverless.Storage.S3"
                  VersionOverride="{_feed.Version}" />
              </ItemGroup>
            </Project>
            """
        );

        var output = await _feed.Commands.RunAsync(folder, "dotnet", "restore");

        // A mirror can lack a patch version that one of Microsoft's packages requires of another.
        Assert.DoesNotContain(
            output.Split('\n'),
            line =>
                line.Contains("warning", StringComparison.OrdinalIgnoreCase)
                && !line.Contains("NU1603: Microsoft.Extensions.", StringComparison.Ordinal)
        );
    }

    private IEnumerable<(string Id, string Version)> Dependencies() =>
        Directory
            .EnumerateFiles(_feed.Folder, "*.nupkg")
            .SelectMany(package =>
            {
                using var archive = ZipFile.OpenRead(package);
                using var nuspec = archive
                    .Entries.Single(entry => Path.GetExtension(entry.Name) == ".nuspec")
                    .Open();
                return XDocument.Load(nuspec).Descendants();
            })
            .Where(element => element.Name.LocalName == "dependency")
            .Select(item => (Id: item.Attribute("id")!.Value, item.Attribute("version")!.Value))
            .Where(dependency => dependency.Id.Split('.')[0] != "Waverless")
            .Distinct();
}
