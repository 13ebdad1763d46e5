using Waverless.Experiments.Load;

namespace Waverless.Experiments.Profiles;

/// <summary>
/// Simulates users. Each one makes a call, waits for the response, pauses, and continues with a
/// random call.
/// </summary>
/// <param name="plan">Numbers of users, and their calls.</param>
/// <param name="targets">Target of each call in the plan.</param>
/// <param name="time">The clock.</param>
internal sealed class UserLoop(LoadPlan plan, IReadOnlyList<ILoadTarget> targets, TimeProvider time)
{
    /// <summary>Interval at which an inactive user checks whether it should start.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs all stages, and returns the results of each call in the plan.</summary>
    public async Task<IReadOnlyList<LatencyRecorder>> RunAsync(CancellationToken ct)
    {
        var from = time.GetTimestamp();
        var window = new LoadWindow(from, plan.Duration);
        var recorders = plan.Calls.Select(_ => new LatencyRecorder(time, window)).ToList();
        await Task.WhenAll(
            Enumerable
                .Range(0, plan.UsersMax)
                .Select(user => RunUserAsync(user, from, recorders, ct))
        );
        return recorders;
    }

    private async Task RunUserAsync(
        int user,
        long from,
        List<LatencyRecorder> recorders,
        CancellationToken ct
    )
    {
        // Seed with the user's number, so that each run of a profile selects the same calls.
        var random = new Random(user);
        while (time.GetElapsedTime(from) is var at && at < plan.Duration)
        {
            if (user >= plan.UsersAt(at))
            {
                await Task.Delay(CheckInterval, time, ct);
                continue;
            }

            var index = plan.Select(random.NextDouble());
            var call = plan.Calls[index];
            var began = time.GetTimestamp();
            var failure = await targets[index].CallAsync();
            recorders[index].Record(began, time.GetTimestamp(), failure);
            var range = call.ThinkMax - call.ThinkMin;
            await Task.Delay(call.ThinkMin + (range * random.NextDouble()), time, ct);
        }
    }
}
