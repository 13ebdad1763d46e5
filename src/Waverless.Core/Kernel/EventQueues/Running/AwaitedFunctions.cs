using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Events;

/// <summary>
/// Measures how long events have been waiting for functions that no node has. Thread-safe.
/// </summary>
/// <param name="timeout">Time after which the events become dead letters.</param>
/// <param name="time">Clock of the node.</param>
/// <param name="logger">Receives a warning for each function.</param>
internal sealed class AwaitedFunctions(TimeSpan timeout, TimeProvider time, ILogger logger)
{
    /// <summary>Time after which a waiting event looks for its function again.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A wait is reported after this time, because the function's node may have only just started.
    /// A wait ends if no event has looked for the function for this time.
    /// </summary>
    private static readonly TimeSpan ReportDelay = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<FunctionAddress, Wait> _waits = [];

    public TimeSpan Timeout => timeout;

    /// <summary>The functions for which events are waiting, sorted by address.</summary>
    public IReadOnlyList<FunctionAddress> Functions
    {
        get
        {
            lock (_gate)
            {
                return
                [
                    .. _waits
                        .Where(wait => wait.Value.IsReported && !HasEnded(wait.Value))
                        .Select(wait => wait.Key)
                        .OrderBy(function => function.ToString(), StringComparer.Ordinal),
                ];
            }
        }
    }

    /// <summary>
    /// Records that no node has the function of an event. Returns whether the event may wait longer.
    /// </summary>
    public bool TryWait(FunctionAddress function)
    {
        var now = time.GetTimestamp();
        lock (_gate)
        {
            if (!_waits.TryGetValue(function, out var wait) || HasEnded(wait))
            {
                foreach (var ended in _waits.Where(other => HasEnded(other.Value)).ToList())
                {
                    _waits.Remove(ended.Key);
                }

                wait = new Wait(now, now, IsReported: false);
            }

            var waited = time.GetElapsedTime(wait.Since, now);
            var isReported = waited >= ReportDelay && waited < timeout;
            _waits[function] = new Wait(wait.Since, now, isReported);
            if (wait.IsReported || !isReported)
            {
                return waited < timeout;
            }
        }

        Log.FunctionAwaited(logger, function, timeout);
        return true;
    }

    /// <summary>Ends the wait for a function that a node has.</summary>
    public void End(FunctionAddress function)
    {
        lock (_gate)
        {
            _waits.Remove(function);
        }
    }

    private bool HasEnded(Wait wait) => time.GetElapsedTime(wait.Last) > ReportDelay;

    private readonly record struct Wait(long Since, long Last, bool IsReported);
}
