using System.Runtime.InteropServices;
using System.Xml.Linq;

namespace Waverless.Released.Building;

/// <summary>The local feed with the packages of the releases and of the working tree.</summary>
internal sealed class Feed(string cache)
{
    /// <summary>Properties that leave out all work that does not change a program.</summary>
    public static readonly string[] QuickBuild =
    [
        "-p:RunAnalyzers=false",
        "-p:EnforceCodeStyleInBuild=false",
        "-p:GenerateDocumentationFile=false",
        "-p:ContinuousIntegrationBuild=false",
        "-p:EnableSourceControlManagerQueries=false",
        // A later advisory for a dependency of a release would fail its build.
        "-p:NuGetAudit=false",
    ];

    private readonly string _folder = Directory
        .CreateDirectory(Path.Combine(cache, "feed"))
        .FullName;

    /// <summary>Properties that use the feed, and add nothing to the user's package folder.</summary>
    public string[] RestoreProperties =>
        [
            $"-p:RestoreAdditionalProjectSources={_folder}",
            $"-p:RestorePackagesPath={Path.Combine(cache, "packages")}",
            $"-p:RestoreFallbackFolders={UserPackages}",
        ];

    private static string UserPackages =>
        Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
            ".nuget",
            "packages"
        );

    /// <summary>The projects whose packages a program can reference.</summary>
    public static IEnumerable<string> Libraries(string root) =>
        from file in Repository.Files(root, "Waverless.*.csproj", "src", "sdk/dotnet")
        where
            !XElement
                .Load(file)
                .Descendants()
                .Any(property =>
                    (property.Name.LocalName, property.Value)
                        is
                            ("IsPackable", "false")
                            or
                            ("PackAsTool" or "PackageType", _)
                )
        select file;

    public async Task PackAsync(Release release)
    {
        if (!File.Exists(Marker(release.PackageVersion)))
        {
            var root = Path.Combine(cache, release.Name, "libraries");
            await Repository.ExtractAsync(release, root);
            await PackAsync(
                root,
                release.PackageVersion,
                ["-p:ReadyToRunOnlyFor=none", .. QuickBuild]
            );
        }
    }

    /// <summary>Packs the working tree, and returns the version of the packages.</summary>
    public async Task<string> PackTodayAsync()
    {
        // NuGet never reads a version twice, so the version depends on the sources.
        var files = await Command.RunAsync(
            Repository.Root,
            [
                "git",
                "ls-files",
                "-co",
                "--exclude-standard",
                "src",
                "sdk",
                "eng",
                "docs/*.json",
                "Directory.*",
            ]
        );
        var contents = files
            .Order(StringComparer.Ordinal)
            .Select(file => Path.Combine(Repository.Root, file))
            .Where(File.Exists)
            .Select(File.ReadAllBytes);
        var version = $"999.0.0-h{Repository.Hash(contents)}";
        if (!File.Exists(Marker(version)))
        {
            // Hundreds of processes load these assemblies, and would each compile them.
            var platform = $"linux-{RuntimeInformation.OSArchitecture}".ToLowerInvariant();
            await PackAsync(Repository.Root, version, [$"-p:ReadyToRunOnlyFor={platform}"]);
        }

        return version;
    }

    private string Marker(string version) => Path.Combine(_folder, $"{version}.packed");

    private async Task PackAsync(string root, string version, string[] properties)
    {
        // Fails if another run is packing the same version.
        await using var exclusive = File.Create(Path.Combine(_folder, $"{version}.lock"));
        var artifacts = Directory.CreateDirectory(Path.Combine(root, "artifacts")).FullName;
        var solution = Path.Combine(artifacts, "libraries.slnx");
        await Repository.BuildAsync(solution, Libraries(root), properties);
        await Repository.RunSdkAsync(
            root,
            [
                "pack",
                solution,
                "--no-build",
                "-c",
                "Debug",
                "-v:q",
                $"-p:Version={version}",
                $"-p:PackageOutputPath={_folder}",
                "-p:EnablePackageValidation=false",
                "-p:IncludeSymbols=false",
                .. properties,
            ]
        );
        await File.WriteAllTextAsync(Marker(version), "");
    }
}
