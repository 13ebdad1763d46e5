using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices;
using Waverless.Packages;

[assembly: AssemblyFixture(typeof(Feed))]

namespace Waverless.Packages;

/// <summary>A temporary NuGet feed with the packages of this repository.</summary>
public sealed class Feed : IAsyncLifetime
{
    private static readonly string[] Projects =
    [
        "src/Waverless.Core",
        "src/Waverless.Cluster",
        "src/Waverless.Storage",
        "src/Waverless.Wasm",
        "src/Waverless.Processes",
        "src/Waverless.Transport",
        "src/Waverless.Hosting",
        "src/Waverless.Storage.Azure",
        "src/Waverless.Storage.Postgres",
        "src/Waverless.Storage.S3",
        "src/Waverless.EntityFrameworkCore",
        "src/Waverless.EntityFrameworkCore.Postgres",
        "src/Waverless.RabbitMQ",
        "src/Waverless.Mcp",
        "src/Waverless.Scripts",
        "src/Waverless.Scripts.CSharp",
        "src/Waverless.Scripts.Guest",
        "src/Waverless.Scripts.JavaScript",
        "src/Waverless.Telemetry",
        "src/Waverless.Testing",
        "src/Waverless.Testing.Contracts",
        "src/Waverless.AspNetCore",
        "src/Waverless.Templates",
    ];

    public static string Repository { get; } =
        Path.GetFullPath(
            typeof(Feed)
                .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
                .Single(attribute => attribute.Key == "RepositoryRoot")
                .Value!
        );

    /// <summary>Address of the repository in the packages.</summary>
    public const string Address = "https://git.example.org/waverless";

    public string Folder { get; } = Directory.CreateTempSubdirectory("waverless-feed-").FullName;

    /// <summary>
    /// Higher than all other versions, so that no package of an earlier run is used.
    /// </summary>
    public string Version { get; } =
        string.Create(
            CultureInfo.InvariantCulture,
            $"999.0.{TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()}"
        );

    internal Commands Commands => CommandsWith(Path.Combine(Folder, "packages"));

    /// <summary>
    /// Packs the projects from which these tests were built. Warnings are errors.
    /// </summary>
    public async ValueTask InitializeAsync()
    {
        if (!OperatingSystem.IsLinux() || !FullRun.IsSelected)
        {
            return;
        }

        // One build for all projects takes a fraction of the time of `dotnet pack` for each.
        var projects = string.Join(
            ';',
            Projects.Select(project => $"{Repository}/{project}/{Path.GetFileName(project)}.csproj")
        );
        var properties = string.Join(
            ';',
            "NoBuild=true",
            $"Configuration={Configuration}",
            $"ReadyToRunOnlyFor={(DeepRun.IsSelected ? RuntimeInformation.RuntimeIdentifier : "none")}",
            $"Version={Version}",
            $"PackageOutputPath={Folder}",
            $"PrivateRepositoryUrl={Address}.git"
        );
        var build = Path.Combine(Folder, "pack.proj");
        await File.WriteAllTextAsync(
            build,
            $"""
            <Project>
              <Target Name="Pack">
                <MSBuild Projects="{projects}" Targets="Pack" Properties="{properties}" />
              </Target>
            </Project>
            """
        );

        // Packing uses the package folder of the repository.
        await CommandsWith(KnownPackages).RunAsync(Repository, "dotnet", "msbuild", build);
        File.Delete(build);

        // Other packages come from the machine's package folder or its configured sources.
        await File.WriteAllTextAsync(
            Path.Combine(Folder, "nuget.config"),
            $"""
            <configuration>
              <packageSources><add key="packed" value="." /></packageSources>
              <fallbackPackageFolders><add key="known" value="{KnownPackages}" /></fallbackPackageFolders>
            </configuration>
            """
        );

        // Installed once, because an installation removes the templates that other tests are using.
        await Commands.RunAsync(Folder, "dotnet", "new", "install", "Waverless.Templates");
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(Folder, recursive: true);
        return default;
    }

    /// <summary>Templates for `dotnet new` are installed in the folder of the feed.</summary>
    private Commands CommandsWith(string packages) =>
        new(("NUGET_PACKAGES", packages), ("DOTNET_CLI_HOME", Folder));

    private static string Configuration =>
        Path.GetFileName(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory))
            .StartsWith("release", StringComparison.Ordinal)
            ? "Release"
            : "Debug";

    private static string KnownPackages =>
        Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
            ".nuget",
            "packages"
        );
}
