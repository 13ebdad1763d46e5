using System.Diagnostics;
using System.Text;

namespace Waverless.Packages;

/// <summary>Runs shell commands in folders outside the repository.</summary>
/// <param name="environment">Environment variables of the commands.</param>
internal sealed class Commands(params (string Name, string Value)[] environment)
{
    /// <summary>Returns the same with further environment variables.</summary>
    public Commands With(params (string Name, string Value)[] more) =>
        new([.. environment, .. more]);

    /// <summary>Runs a command and returns its output. Fails if its exit code is not 0.</summary>
    public async Task<string> RunAsync(string folder, params string[] words)
    {
        using var process = Start(folder, words, out var output);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        var said = output();
        Assert.True(process.ExitCode == 0, $"{string.Join(' ', words)}:\n{said}");
        return said;
    }

    /// <summary>Runs a command and returns its output. Fails if its exit code is 0.</summary>
    public async Task<string> ExpectFailureAsync(string folder, params string[] words)
    {
        using var process = Start(folder, words, out var output);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(process.ExitCode != 0, $"{string.Join(' ', words)} succeeded:\n{output()}");
        return output();
    }

    /// <summary>Starts a command.</summary>
    /// <param name="folder">Working directory.</param>
    /// <param name="words">Program and arguments.</param>
    /// <param name="output">
    /// Returns the output so far. Standard error comes first, because the order in which lines of the two
    /// streams arrive differs between runs.
    /// </param>
    public Process Start(string folder, string[] words, out Func<string> output)
    {
        var start = new ProcessStartInfo(words[0], words[1..])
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

        start.Environment["Waverless__DeadlineScale"] = $"{TestDeadlines.Scale}";
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        // Removes settings of the test host, which a user's environment does not contain.
        start.Environment.Remove("ASPNETCORE_URLS");
        start.Environment.Remove("ASPNETCORE_ENVIRONMENT");
        start.Environment.Remove("DOTNET_ENVIRONMENT");
        var (errors, said) = (new StringBuilder(), new StringBuilder());
        void Add(StringBuilder to, string? line)
        {
            lock (said)
            {
                to.Append(line).Append('\n');
            }
        }

        var process = new Process { StartInfo = start };
        process.OutputDataReceived += (_, line) => Add(said, line.Data);
        process.ErrorDataReceived += (_, line) => Add(errors, line.Data);
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        output = () =>
        {
            lock (said)
            {
                return $"{errors}{said}";
            }
        };
        return process;
    }
}
