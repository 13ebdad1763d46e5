using System.ComponentModel;
using System.Diagnostics;
using System.Reflection;
using Waverless.Concurrency;
using Waverless.Processes.ControlGroups;

namespace Waverless.Processes.Starting;

/// <summary>
/// An operating system process with its child processes. All of them end when this object is
/// disposed or when the node ends, even if the node crashes. Thread-safe.
/// </summary>
internal sealed class GuardedProcess : IDisposable
{
    /// <summary>
    /// Maximum time to wait for the end of the output. A surviving child process can keep the output
    /// open. Without a control group, a child survives if it has left the Unix session.
    /// </summary>
    private static readonly TimeSpan _outputTimeout = TimeSpan.FromSeconds(2);

    private static readonly string _guard = ReadGuard();

    private readonly Process _guardian;
    private readonly ControlGroup? _group;
    private readonly Stream _input;
    private readonly OutputTail _tail = new();
    private readonly Task _output;
    private string _limitsHit = "";

    private GuardedProcess(Process guardian, ControlGroup? group, Action<string, bool> line)
    {
        _guardian = guardian;
        _group = group;
        _input = guardian.StandardInput.BaseStream;
        _output = Task.WhenAll(
            ReadAsync(guardian.StandardOutput.BaseStream, text => line(text, false)),
            ReadAsync(guardian.StandardError.BaseStream, text => line(text, true))
        );
        Exited = WaitAsync();
    }

    /// <summary>
    /// Completes with the exit code after the process has exited and its output has been read.
    /// </summary>
    public Task<int> Exited { get; }

    /// <summary>
    /// Text that usually explains why the process ended. The text lists the resource limits that were
    /// reached and quotes the last lines of output.
    /// </summary>
    public string ExitDetails => _limitsHit + _tail.Quote();

    /// <summary>Last lines of the output.</summary>
    public IReadOnlyList<string> OutputTail => _tail.All;

    /// <summary>
    /// Description of the resource limits that the process has reached. Empty if there are none.
    /// </summary>
    public string LimitsHit => _limitsHit;

    /// <summary>Starts a process.</summary>
    /// <param name="plan">Command that starts the process.</param>
    /// <param name="group">
    /// Control group for the process, which is removed after the process has ended. Null to use the
    /// node's own group.
    /// </param>
    /// <param name="line">
    /// Called for each line of output. The second argument is true for standard error.
    /// </param>
    /// <exception cref="Win32Exception">
    /// There is no shell, or the system allows no more processes.
    /// </exception>
    public static GuardedProcess Start(
        StartPlan plan,
        ControlGroup? group,
        Action<string, bool> line
    )
    {
        // Run the guard script in its own Unix session. Otherwise, a signal to the node's process
        // group would kill the script and leave the program running.
        var session = NewSession.Command;
        var start = new ProcessStartInfo(session[0], session.Skip(1))
        {
            WorkingDirectory = plan.Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        string[] guard = ["/bin/sh", "-c", _guard, "waverless", group?.Path ?? ""];
        foreach (var argument in guard.Concat(session).Append(plan.Program).Concat(plan.Arguments))
        {
            start.ArgumentList.Add(argument);
        }

        start.Environment.Clear();
        foreach (var (name, value) in plan.Variables)
        {
            start.Environment[name] = value;
        }

        AddAliases(plan.Variables, start.Environment);

        try
        {
            return new GuardedProcess(Process.Start(start)!, group, line);
        }
        catch (Win32Exception) when (group is not null)
        {
            // The process was not started, so its control group is empty.
            ControlGroup.TryRemove(group.Path);
            throw;
        }
    }

    /// <summary>
    /// Kills the process and all its child processes. Can be called several times.
    /// </summary>
    public void Kill()
    {
        // Closing the input makes the guard script end. The stream has no data to flush, because
        // nothing is written to it.
        _input.Dispose();
    }

    public void Dispose()
    {
        Kill();
        _ = Exited.ContinueWith(
            _ => _guardian.Dispose(),
            CancellationToken.None,
            TaskContinuationOptions.None,
            TaskScheduler.Default
        );
    }

    private async Task ReadAsync(Stream stream, Action<string> line)
    {
        try
        {
            await LineReader.ReadAsync(
                stream,
                text =>
                {
                    _tail.Add(text);
                    line(text);
                }
            );
        }
        catch (IOException)
        {
            // The pipe is broken, so there is no more output.
        }
    }

    private async Task<int> WaitAsync()
    {
        await _guardian.WaitForExitAsync();
        if (_group is not null)
        {
            _limitsHit = _group.DescribeLimitsHit();
            await _group.RemoveAsync();
        }

        await _output.EndsWithinAsync(_outputTimeout, TimeProvider.System);
        return _guardian.ExitCode;
    }

    /// <summary>
    /// Copies the variables that a shell can drop, such as <c>ConnectionStrings__shop-db</c>. The guard
    /// script restores them with <c>env -S</c>, which keeps their values out of the command line.
    /// </summary>
    private static void AddAliases(
        IReadOnlyDictionary<string, string> variables,
        IDictionary<string, string?> environment
    )
    {
        const string Aliases = "WAVERLESS_ALIASES";
        var removals = $"-u {Aliases}";
        var assignments = "";
        foreach (var (index, (name, value)) in variables.Index())
        {
            if (
                name is [>= '0' and <= '9', ..]
                || name.Any(one => !char.IsAsciiLetterOrDigit(one) && one != '_')
            )
            {
                var alias = $"{Aliases}_{index}";
                var quoted = name.Replace(@"\", @"\\", StringComparison.Ordinal)
                    .Replace("'", @"\'", StringComparison.Ordinal);
                environment[alias] = value;
                removals += $" -u {alias}";
                assignments += $" '{quoted}'=${{{alias}}}";
                environment[Aliases] = $"{removals} --{assignments}";
            }
        }
    }

    private static string ReadGuard()
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream("guard.sh")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}

/// <summary>
/// Provides the command that runs a program in a new session without creating another process.
/// </summary>
internal static class NewSession
{
    private const string Perl = "setsid(); exec { $ARGV[0] } @ARGV or exit 127;";

    /// <summary>Command to put before the program and its arguments.</summary>
    public static IReadOnlyList<string> Command { get; } = Of(SystemProgram.Find("setsid"));

    /// <summary>Returns the command for the current system.</summary>
    /// <param name="setsid">
    /// Path of the <c>setsid</c> program. Null on macOS, where Perl makes the same system call.
    /// </param>
    internal static IReadOnlyList<string> Of(string? setsid) =>
        setsid is not null ? [setsid] : ["/usr/bin/perl", "-MPOSIX=setsid", "-e", Perl, "--"];
}
