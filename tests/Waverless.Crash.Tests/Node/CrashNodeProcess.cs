using Waverless.SampleProcesses;

namespace Waverless.Crash.Node;

/// <summary>A process of Waverless.CrashNode, which may end at any moment.</summary>
internal sealed class CrashNodeProcess : IAsyncDisposable
{
    /// <summary>Exit code of a process that a failpoint has killed: 128 + SIGKILL.</summary>
    public static readonly int KilledExitCode = OperatingSystem.IsWindows() ? -1 : 128 + 9;

    private const string Program = "Waverless.CrashNode";
    private const string Variable = "WAVERLESS_FAILPOINT";

    private CrashNodeProcess(ChildProcess child, Uri address)
    {
        Child = child;
        Http = new HttpClient { BaseAddress = address, Timeout = TimeSpan.FromMinutes(3) };
    }

    public ChildProcess Child { get; }

    public HttpClient Http { get; }

    /// <summary>Returns the failpoints whose names have a prefix, in their declared order.</summary>
    public static async Task<string[]> FailpointsAsync(string prefix = "")
    {
        await using var child = ChildProcess.Start(Program, ["--failpoints"]);
        Assert.Equal(0, await child.WaitForExitAsync());
        var names = Array.FindAll(
            child.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries),
            name => name.StartsWith(prefix, StringComparison.Ordinal)
        );
        Assert.NotEmpty(names);
        return names;
    }

    /// <summary>
    /// Restores a backup. Returns the exit code of the process, which the failpoint may kill.
    /// </summary>
    public static async Task<int> RestoreAsync(string folder, string backup, string failpoint)
    {
        await using var child = ChildProcess.Start(
            Program,
            ["--restore", Path.Combine(folder, "backups", backup), "--data", DataOf(folder)],
            new Dictionary<string, string> { [Variable] = failpoint }
        );
        return await child.WaitForExitAsync();
    }

    /// <summary>
    /// Starts a node. Returns null if the failpoint killed it before it was ready.
    /// </summary>
    /// <param name="folder">Folder for the data and the backups.</param>
    /// <param name="durability">Process or Disk.</param>
    /// <param name="failpoint">Failpoint in the form <c>Name:N</c>. Null for none.</param>
    /// <param name="arguments">Further arguments of the program.</param>
    public static Task<CrashNodeProcess?> StartAsync(
        string folder,
        string? failpoint,
        string durability,
        params string[] arguments
    )
    {
        var environment = new Dictionary<string, string>();
        if (failpoint is not null)
        {
            environment[Variable] = failpoint;
        }

        return LaunchAsync(
            folder,
            [$"--Waverless:Durability={durability}", .. arguments],
            environment
        );
    }

    /// <summary>Starts a node without a failpoint. It has the default durability.</summary>
    public static async Task<CrashNodeProcess> StartAsync(
        string folder,
        string[] arguments,
        IReadOnlyDictionary<string, string> environment
    ) => (await LaunchAsync(folder, arguments, environment))!;

    /// <summary>Runs a node until the work that it resumes at its start reaches a failpoint.</summary>
    public static async Task CrashAsync(string folder, string failpoint, params string[] arguments)
    {
        await using var node = await StartAsync(folder, failpoint, "Process", arguments);
        if (node is not null)
        {
            await Eventually.HoldsAsync(
                () => node.Child.HasExited,
                () => $"{failpoint}: {node.Child.Output}"
            );
            Assert.Equal(KilledExitCode, await node.Child.WaitForExitAsync());
        }
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Child.DisposeAsync();
    }

    private static async Task<CrashNodeProcess?> LaunchAsync(
        string folder,
        string[] arguments,
        IReadOnlyDictionary<string, string> environment
    )
    {
        var child = ChildProcess.Start(
            Program,
            [
                .. new[] { "--data", DataOf(folder) },
                .. new[] { "--backups", Path.Combine(folder, "backups") },
                .. arguments,
            ],
            environment
        );
        try
        {
            const string Announced = "listens on ";
            var line = await child.WaitForLineAsync(Announced);
            var start = line.IndexOf(Announced, StringComparison.Ordinal) + Announced.Length;
            return new CrashNodeProcess(child, new Uri(line[start..]));
        }
        catch (InvalidOperationException)
            when (environment.ContainsKey(Variable) && child.HasExited)
        {
            Assert.True(await child.WaitForExitAsync() == KilledExitCode, child.Output);
            await child.DisposeAsync();
            return null;
        }
        catch
        {
            await child.DisposeAsync();
            throw;
        }
    }

    private static string DataOf(string folder) => Path.Combine(folder, "data");
}
