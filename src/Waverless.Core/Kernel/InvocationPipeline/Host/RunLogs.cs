using Microsoft.Extensions.Logging;

namespace Waverless.Invocations;

/// <summary>Writes the log lines of a run within its app's share of memory.</summary>
internal static class RunLogs
{
    public static void WriteLog(this InvocationRun run, LogLevel level, string message)
    {
        run.ThrowIfEnded();
        ArgumentNullException.ThrowIfNull(message);

        // A guest's last lines arrive after its end, when a refusal could no longer stop it.
        var fits =
            run.Log is not { StoresLines: true, HasRoomForLine: true }
            || run.TryHold((long)message.Length * sizeof(char));
        run.Log.Write(
            level,
            fits ? message : "A line was dropped: the app has used its share of memory."
        );
    }
}
