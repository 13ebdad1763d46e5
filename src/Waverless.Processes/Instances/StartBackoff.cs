using Waverless.Concurrency;

namespace Waverless.Processes.Instances;

/// <summary>
/// Computes the delay before an app's process is started again after it failed to start or crashed.
/// The delay doubles from 100 ms up to 30 s. Not thread-safe.
/// </summary>
internal sealed class StartBackoff(TimeProvider time)
{
    /// <summary>
    /// Time after which a process counts as working even if it has not completed a call.
    /// </summary>
    public static readonly TimeSpan MinHealthyDuration = TimeSpan.FromSeconds(10);

    private static readonly Backoff _delays = new(
        TimeSpan.FromMilliseconds(100),
        TimeSpan.FromSeconds(30)
    );

    private long _since;

    /// <summary>Number of consecutive failures.</summary>
    public int Failures { get; private set; }

    /// <summary>Reason for the last failure. Null if there was none.</summary>
    public string? Reason { get; private set; }

    /// <summary>Remaining delay. Zero if the process can be started now.</summary>
    public TimeSpan Remaining
    {
        get
        {
            var left = _delays.After(Failures) - time.GetElapsedTime(_since);
            return Failures > 0 && left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    public void Fail(string reason)
    {
        Reason = reason;
        _since = time.GetTimestamp();
        Failures++;
    }

    /// <summary>
    /// Records that a process has ended unexpectedly. If the process had been healthy, the restart
    /// delay is reset to 100 ms.
    /// </summary>
    public void End(string reason, bool wasSound)
    {
        Failures = wasSound ? 0 : Failures;
        Fail(reason);
    }
}
