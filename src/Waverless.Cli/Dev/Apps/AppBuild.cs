using System.Diagnostics;
using Waverless.Apps;
using Waverless.Apps.Packaging;

namespace Waverless.Cli.Dev.Apps;

/// <summary>Describes how an app is built from its sources.</summary>
/// <param name="CommandLine">Program and arguments. It runs in the app's folder.</param>
/// <param name="Output">Folder that is deployed after the build.</param>
internal sealed record AppBuild(string[] CommandLine, string Output)
{
    private const string Script = "build.sh";
    private const string Project = "app.csproj";
    private const int LinesShown = 30;

    /// <summary>Whether the output folder contains no build result.</summary>
    public bool IsMissing =>
        !Directory.Exists(Output)
        || PackageContent.ArtifactOf(
            Directory.EnumerateFiles(Output).Select(NameOf).ToHashSet().Contains
        ) == ArtifactKind.None;

    /// <summary>
    /// Returns the build for an app with a build script or a .NET project. Null if the app needs no
    /// build.
    /// </summary>
    /// <param name="app">The app.</param>
    /// <param name="builds">
    /// Folder for build results that do not belong in the app's folder.
    /// </param>
    public static AppBuild? Of(AppFolder app, string builds)
    {
        if (File.Exists(Path.Combine(app.Path, Script)))
        {
            return new AppBuild(["sh", Script], app.Path);
        }

        var output = Path.Combine(builds, app.Name);
        return File.Exists(Path.Combine(app.Path, Project))
            ? new AppBuild(["dotnet", "publish", Project, "--nologo", "-o", output], output)
            : null;
    }

    /// <summary>
    /// Runs the build command. Returns the command's output if the build failed, otherwise null.
    /// </summary>
    public async Task<string?> RunAsync(AppFolder app, CancellationToken ct)
    {
        var start = new ProcessStartInfo(CommandLine[0], CommandLine[1..])
        {
            WorkingDirectory = app.Path,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var build = Process.Start(start)!;
        build.StandardInput.Close();
        try
        {
            var output = build.StandardOutput.ReadToEndAsync(ct);
            var errors = build.StandardError.ReadToEndAsync(ct);
            await build.WaitForExitAsync(ct);
            var told = (await output + await errors).Trim().Split('\n');
            return build.ExitCode == 0
                ? null
                : $"'{string.Join(' ', CommandLine)}' failed with exit code {build.ExitCode}:\n"
                    + string.Join('\n', told.TakeLast(LinesShown));
        }
        catch (OperationCanceledException)
        {
            build.Kill(entireProcessTree: true);
            throw;
        }
    }

    private static string NameOf(string file) => Path.GetFileName(file);
}
