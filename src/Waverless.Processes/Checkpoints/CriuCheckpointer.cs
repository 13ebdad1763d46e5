using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Processes.Packages;
using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>Creates checkpoints with CRIU. Thread-safe.</summary>
/// <remarks>
/// Each restored process runs in its own PID namespace, so one checkpoint can be restored several
/// times without process id conflicts. When a restored process exits, its child processes end too.
/// </remarks>
/// <param name="log">Logger that reports once whether CRIU is available.</param>
internal sealed class CriuCheckpointer(ILogger log) : ICheckpointer
{
    private const string BootId = "/proc/sys/kernel/random/boot_id";

    private static readonly string? _criu = SystemProgram.Find("criu");
    private static readonly string? _unshare = SystemProgram.Find("unshare");

    /// <summary>
    /// JVM options that map the class data sharing (CDS) archive at its default address. This makes
    /// the checkpoint 7 MB smaller, because the JVM does not copy the archived classes.
    /// </summary>
    /// <remarks>
    /// A random address would add no security, because all restored processes would share it. The
    /// first option makes older JVMs ignore unknown options.
    /// </remarks>
    private static readonly string[] _jvmOptions =
    [
        "-XX:+IgnoreUnrecognizedVMOptions",
        "-XX:+UnlockDiagnosticVMOptions",
        "-XX:ArchiveRelocationMode=0",
    ];

    private static readonly Lock _trialGate = new();

    // Whether CRIU works depends only on the machine, so all nodes in this process share one check.
    private static Task<string?>? _trial;

    private readonly Lock _gate = new();
    private Task<string?>? _probe;

    // The key contains the boot id, so a reboot invalidates all checkpoints. A process that is
    // restored after a reboot would see its monotonic clock run backwards.
    public string CompatibilityKey { get; } =
        _criu is not null && File.Exists(BootId)
            ? $"{File.ReadAllText(BootId).Trim()} {StartKey.FileStamp(_criu)}"
            : "";

    public bool EndsProcess => false;

    public Task<string?> ProbeAsync()
    {
        lock (_gate)
        {
            return _probe ??= ProbeAndLogAsync();
        }
    }

    public StartPlan GetStartPlan(StartPlan plan, string folder) =>
        Path.GetFileName(plan.Program) == "java"
            ? plan with
            {
                Arguments = [.. _jvmOptions, .. plan.Arguments],
            }
            : plan;

    public async Task SaveAsync(int process, string folder, TimeSpan patience, CancellationToken ct)
    {
        AppFolder.Create(folder);
        var outputs = OutputPipes.Of(process);
        string[] arguments =
        [
            "dump",
            $"--tree={process}",
            $"--images-dir={folder}",
            "--leave-running",
            "--file-locks",
            "--manage-cgroups=ignore",
            "--log-file=dump.log",
        ];
        try
        {
            var (code, words) = await ToolRunner.RunAsync(folder, _criu!, arguments, patience, ct);
            if (code != 0)
            {
                var reason =
                    CriuLog.ReadFirstError(folder, "dump.log") ?? $"exit code {code}.{words}";
                throw new CheckpointException($"criu: {reason}");
            }
        }
        catch (TimeoutException)
        {
            // CRIU was killed, and may have left its injected code in the app's process. That process
            // is no longer safe to use.
            throw new CheckpointException(
                $"CRIU did not create the checkpoint within {patience}.",
                isProcessSound: false
            );
        }

        outputs.Write(folder);
    }

    public StartPlan GetRestorePlan(StartPlan plan, string folder) =>
        plan with
        {
            Program = _unshare!,
            Arguments =
            [
                "--pid",
                "--fork",
                "--kill-child=KILL",
                "--mount-proc",
                _criu!,
                "restore",
                $"--images-dir={folder}",
                "--manage-cgroups=ignore",
                "--log-file=restore.log",
                .. OutputPipes.Read(folder).InheritArguments(),
            ],
            Variables = SystemProgram.Variables,
        };

    public string? RestoreError(string folder) => CriuLog.ReadFirstError(folder, "restore.log");

    private async Task<string?> ProbeAndLogAsync()
    {
        var obstacle = await RunTrialOnceAsync();
        if (obstacle is null)
        {
            Log.CheckpointsWork(log);
        }
        else
        {
            Log.CheckpointsUnusable(log, obstacle);
        }

        return obstacle;
    }

    private static Task<string?> RunTrialOnceAsync()
    {
        lock (_trialGate)
        {
            return _trial ??= Task.Run(RunTrialAsync);
        }
    }

    private static async Task<string?> RunTrialAsync() =>
        !OperatingSystem.IsLinux() ? "CRIU requires Linux."
        : _criu is null ? "CRIU is not installed."
        : _unshare is null ? "The program 'unshare' (package util-linux) is not installed."
        : await CriuProbe.RunAsync(new CriuCheckpointer(NullLogger.Instance), _criu);
}

/// <summary>
/// Pipes through which the node reads the output of a process. They are not part of a checkpoint:
/// each restored process gets new pipes instead.
/// </summary>
/// <param name="Standard">Name of the standard output pipe, in the kernel's format.</param>
/// <param name="Error">Name of the standard error pipe, in the same format.</param>
internal readonly record struct OutputPipes(string Standard, string Error)
{
    private const string FileName = "waverless-outputs";

    /// <summary>Returns the pipes of a running process.</summary>
    public static OutputPipes Of(int process) => new(NameOf(process, 1), NameOf(process, 2));

    /// <summary>Reads the names of the output pipes from the folder of a checkpoint.</summary>
    public static OutputPipes Read(string folder)
    {
        var lines = File.ReadAllLines(Path.Combine(folder, FileName));
        return new(lines[0], lines[1]);
    }

    public void Write(string folder) =>
        File.WriteAllLines(Path.Combine(folder, FileName), [Standard, Error]);

    /// <summary>
    /// Returns the CRIU arguments that connect a restored process to new output pipes.
    /// </summary>
    public IEnumerable<string> InheritArguments() =>
        new[] { (1, Standard), (2, Error) }
            .Where(pair => pair.Item2.StartsWith("pipe:", StringComparison.Ordinal))
            .Select(pair => $"--inherit-fd=fd[{pair.Item1}]:{pair.Item2}");

    private static string NameOf(int process, int descriptor) =>
        new FileInfo(
            string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/fd/{descriptor}")
        ).LinkTarget
        ?? "";
}
