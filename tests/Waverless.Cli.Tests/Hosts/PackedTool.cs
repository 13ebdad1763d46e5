using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Waverless.Cli.Hosts;

/// <summary>Packs the NuGet packages, and a folder in which they can be installed.</summary>
public sealed class PackedTool : IAsyncLifetime
{
    /// <summary>Folder whose NuGet configuration prefers these packages.</summary>
    internal string Folder { get; } = Directory.CreateTempSubdirectory("waverless-tool-").FullName;

    /// <summary>Home directory for the .NET SDK.</summary>
    internal string Home => Path.Combine(Folder, "home");

    /// <summary>Folder of global tools in that home directory.</summary>
    internal string Tools => Path.Combine(Home, ".dotnet", "tools");

    public async ValueTask InitializeAsync()
    {
        if (!DeepRun.IsSelected)
        {
            return;
        }

        await PackAsync(
            "src/Waverless.Cli",
            $"-p:ToolPackageRuntimeIdentifiers={RuntimeInformation.RuntimeIdentifier}"
        );
        await PackAsync("sdk/dotnet/Waverless.Functions");
        await ConfigureAsync();
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(Folder, recursive: true);
        return default;
    }

    /// <summary>Runs a program in the folder. Fails if its exit code is not 0.</summary>
    internal Task<string> RunAsync(string program, params string[] arguments) =>
        RunAsync(Folder, Home, program, arguments);

    /// <summary>
    /// Uses a separate package folder for the packages of this repository, so that later runs do
    /// not get them from a cache. Other packages come from the usual folders.
    /// </summary>
    private Task ConfigureAsync()
    {
        var known =
            Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(
                Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
                ".nuget",
                "packages"
            );
        return File.WriteAllTextAsync(
            Path.Combine(Folder, "nuget.config"),
            $"""
            <configuration>
              <config><add key="globalPackagesFolder" value="packages" /></config>
              <packageSources><add key="packed" value="." /></packageSources>
              <fallbackPackageFolders><add key="known" value="{known}" /></fallbackPackageFolders>
            </configuration>
            """
        );
    }

    /// <summary>Packs a project in the configuration in which the tests were built.</summary>
    private Task<string> PackAsync(string project, params string[] more) =>
        RunAsync(
            Repository.Root,
            null,
            "dotnet",
            [
                "pack",
                project,
                "-c",
                Repository.Configuration,
                "-o",
                Folder,
                "-p:RunAnalyzers=false",
                .. more,
            ]
        );

    private static async Task<string> RunAsync(
        string folder,
        string? home,
        string program,
        string[] arguments
    )
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["MSBUILDDISABLENODEREUSE"] = "1",
                ["DOTNET_CLI_TELEMETRY_OPTOUT"] = "1",
                ["DOTNET_NOLOGO"] = "1",
            },
        };
        if (home is not null)
        {
            start.Environment["DOTNET_CLI_HOME"] = home;
        }

        using var process = Process.Start(start)!;
        var ct = TestContext.Current.CancellationToken;
        var error = process.StandardError.ReadToEndAsync(ct);
        var output = await process.StandardOutput.ReadToEndAsync(ct);
        await process.WaitForExitAsync(ct);
        var line = $"{program} {string.Join(' ', arguments)}";
        Assert.True(process.ExitCode == 0, $"{line}:\n{output}{await error}");
        return output;
    }
}
