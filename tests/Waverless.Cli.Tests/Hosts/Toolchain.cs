using System.Diagnostics;
using Waverless.Cli.New;

namespace Waverless.Cli.Hosts;

/// <summary>Builds apps with the compilers in the PATH.</summary>
internal static class Toolchain
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <summary>Skips the test unless the language can be built without downloading packages.</summary>
    public static async Task RequireAsync(string language)
    {
        var programs = language switch
        {
            "assemblyscript" => ["asc"],
            "javascript" => ["componentize-qjs"],
            _ => AppTemplate.All.Single(one => one.Language == language).Programs,
        };
        foreach (var names in programs)
        {
            Assert.SkipUnless(names.Split('|').Any(IsInstalled), $"{names} is not in the PATH.");
        }

        Assert.SkipWhen(
            language == "rust" && !await RustTarget.IsInstalledAsync("rustc", Ct),
            $"The Rust target {RustTarget.Name} is not installed."
        );
    }

    /// <summary>Runs a shell command, and returns its output. Fails the test if the command fails.</summary>
    public static async Task<string> RunAsync(string folder, string command)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", command])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var shell = Process.Start(start)!;
        var error = shell.StandardError.ReadToEndAsync(Ct);
        var output = await shell.StandardOutput.ReadToEndAsync(Ct);
        await shell.WaitForExitAsync(Ct);
        Assert.True(shell.ExitCode == 0, $"{command}: {output}{await error}");
        return output;
    }

    private static bool IsInstalled(string program) =>
        Environment
            .GetEnvironmentVariable("PATH")!
            .Split(Path.PathSeparator)
            .Any(folder => File.Exists(Path.Combine(folder, program)));
}
