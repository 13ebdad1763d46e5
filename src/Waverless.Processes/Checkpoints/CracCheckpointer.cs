using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Processes.Packages;
using Waverless.Processes.Starting;

namespace Waverless.Processes.Checkpoints;

/// <summary>
/// Creates checkpoints with a JDK that supports CRaC. The process ends when its checkpoint is
/// created, and is then restored from the checkpoint. Thread-safe.
/// </summary>
/// <param name="java">Path of the JDK's <c>java</c> program.</param>
/// <param name="log">Logger for the result of the check for CRaC.</param>
internal sealed class CracCheckpointer(string java, ILogger log) : ICheckpointer
{
    private const string CheckpointTo = "-XX:CRaCCheckpointTo=";
    private const string RestoreFrom = "-XX:CRaCRestoreFrom=";

    private static readonly TimeSpan _probeTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Maximum time between the end of <c>jcmd</c> and the end of the process after a successful
    /// checkpoint.
    /// </summary>
    private static readonly TimeSpan _exitTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task<string?>? _probe;

    public string CompatibilityKey { get; } = $"CRaC {StartKey.FileStamp(java)}";

    public bool EndsProcess => true;

    public Task<string?> ProbeAsync()
    {
        lock (_gate)
        {
            return _probe ??= ProbeAndLogAsync();
        }
    }

    public StartPlan GetStartPlan(StartPlan plan, string folder) =>
        plan with
        {
            Arguments = [CheckpointTo + folder, .. plan.Arguments],
        };

    public async Task SaveAsync(int process, string folder, TimeSpan patience, CancellationToken ct)
    {
        AppFolder.Create(folder);
        string[] arguments = [process.ToString(CultureInfo.InvariantCulture), "JDK.checkpoint"];
        ToolResult result;
        try
        {
            result = await ToolRunner.RunAsync(
                folder,
                GetToolPath("jcmd"),
                arguments,
                patience,
                ct
            );
        }
        catch (TimeoutException)
        {
            throw new CheckpointException(
                $"the JDK did not create the checkpoint within {patience}.",
                isProcessSound: false
            );
        }

        // 'jcmd' reports a lost connection even after a successful checkpoint. The checkpoint
        // therefore counts as successful if the app's process exits.
        var poll = new Poll(TimeProvider.System, TimeSpan.FromMilliseconds(20))
        {
            Timeout = _exitTimeout,
        };
        if (!await poll.UntilAsync(() => !ProcessExists(process), ct))
        {
            throw new CheckpointException($"the JDK could not create it.{result.Output}");
        }
    }

    public StartPlan GetRestorePlan(StartPlan plan, string folder) =>
        plan with
        {
            Arguments = [RestoreFrom + folder],
        };

    public string? RestoreError(string folder) => null;

    private async Task<string?> ProbeAndLogAsync()
    {
        // A JDK without CRaC rejects the checkpoint option and exits with an error.
        string[] arguments = [CheckpointTo + Path.GetTempPath(), "-version"];
        string? obstacle;
        try
        {
            var result = await ToolRunner.RunAsync("/", java, arguments, _probeTimeout, default);
            obstacle = result.Code == 0 ? null : $"the JDK does not support CRaC.{result.Output}";
        }
        catch (TimeoutException)
        {
            obstacle = $"'java -version' did not exit within {_probeTimeout}.";
        }

        if (obstacle is null)
        {
            Log.CracFound(log, java);
        }

        return obstacle;
    }

    /// <summary>
    /// Returns the path of a JDK tool in the same folder as <c>java</c>. If <c>java</c> is a symbolic
    /// link, the folder of its target is used.
    /// </summary>
    private string GetToolPath(string name)
    {
        var real = File.ResolveLinkTarget(java, returnFinalTarget: true)?.FullName ?? java;
        return Path.Combine(Path.GetDirectoryName(real)!, name);
    }

    private static bool ProcessExists(int process)
    {
        try
        {
            Process.GetProcessById(process).Dispose();
            return true;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}
