using Microsoft.Extensions.Time.Testing;
using Waverless.Experiments.Load;

namespace Waverless.Cli.Bench;

/// <summary>
/// A target that answers immediately, except during a stall, at whose end it answers all waiting
/// calls. It also controls the clock, which advances only while the sender waits.
/// </summary>
internal sealed class StallingTarget(FakeTimeProvider time, long stall, long end)
    : ILoadTarget,
        IPace
{
    private readonly List<TaskCompletionSource<string?>> _waiting = [];

    public ValueTask<string?> CallAsync()
    {
        if (time.GetTimestamp() < stall || time.GetTimestamp() >= end)
        {
            return new(default(string));
        }

        // The continuation runs inside SetResult, so it sees the time of that call.
        var waiting = new TaskCompletionSource<string?>();
        _waiting.Add(waiting);
        return new(waiting.Task);
    }

    public void WaitUntil(long timestamp)
    {
        if (timestamp >= end && _waiting.Count > 0)
        {
            AdvanceTo(end);
            foreach (var waiting in _waiting.ToArray())
            {
                waiting.SetResult(null);
            }

            _waiting.Clear();
        }

        AdvanceTo(timestamp);
    }

    /// <summary>Ends the stall and waits for the answered calls.</summary>
    public Task EndAfter(Task answered)
    {
        WaitUntil(end);
        return answered;
    }

    private void AdvanceTo(long timestamp)
    {
        if (time.GetElapsedTime(time.GetTimestamp(), timestamp) is var left && left > TimeSpan.Zero)
        {
            time.Advance(left);
        }
    }
}
