using System.Collections.Concurrent;

namespace Waverless.Processes.Starting;

/// <summary>
/// Finds the programs behind the shims of version managers (pyenv, nodenv, asdf). Shims are scripts
/// that look up the version at each start, which takes longer than the start of Python or Node.js
/// itself. Each program is looked up once. Thread-safe.
/// </summary>
internal sealed class ShimResolver
{
    private const string Folder = "shims";
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<string, Task<string>> _programs = new();

    /// <summary>Returns the path of the program that a start plan actually runs.</summary>
    /// <param name="plan">Start plan whose program may be a shim.</param>
    public async Task<string> ResolveAsync(StartPlan plan)
    {
        if (Path.GetFileName(Path.GetDirectoryName(plan.Program)) != Folder)
        {
            return plan.Program;
        }

        var variables = plan.Variables.OrderBy(one => one.Key, StringComparer.Ordinal);
        var key = string.Join('\n', variables.Select(one => $"{one.Key}={one.Value}"));
        var program = await _programs.GetOrAdd($"{plan.Program}\n{key}", _ => RunShimAsync(plan));
        // The cached program may have been uninstalled since it was looked up.
        return File.Exists(program) ? program : plan.Program;
    }

    /// <summary>Runs a shim to get the path of the program behind it.</summary>
    private static async Task<string> RunShimAsync(StartPlan plan)
    {
        string[]? question = Path.GetFileName(plan.Program) switch
        {
            "python3" => ["-c", "import sys; print(sys.executable)"],
            "node" => ["-p", "process.execPath"],
            _ => null,
        };
        if (question is null)
        {
            return plan.Program;
        }

        try
        {
            using var process = GuardedProcess.Start(
                plan with
                {
                    Arguments = question,
                },
                null,
                static (_, _) => { }
            );
            var code = await process.Exited.WaitAsync(_timeout);
            return code == 0 && process.OutputTail is [var program] ? program : plan.Program;
        }
        catch (Exception e) when (e is System.ComponentModel.Win32Exception or TimeoutException)
        {
            return plan.Program;
        }
    }
}
