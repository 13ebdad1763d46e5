using Waverless.Apps;
using Waverless.Scheduling;

namespace Waverless.Cluster.Spreading;

/// <summary>Decides whether an event does enough work to pay for its move to another node.</summary>
internal static class SpreadRule
{
    /// <summary>Shortest run time of an event that moves, in milliseconds.</summary>
    public const int RunMsMin = 2;

    /// <summary>Smallest ratio of the run time to the time that the event's data needs to travel.</summary>
    public const int GainMin = 2;

    /// <summary>Returns the mean run time in milliseconds. Null if no run was measured yet.</summary>
    public static double? MeasuredMs(DeployedFunction function) =>
        function.Profile?.Current is { Runs: > 0 } known ? known.Means.RunMs : null;

    public static bool IsWorth(DeployedFunction function, double runMs)
    {
        var network = AdaptiveSettings.Default;
        var character = function.Character;
        var bytes = character.KvBytes + (function.Profile?.Current.PayloadBytes ?? 0);
        var transferMs =
            ((character.KvCalls + 1) * network.RoundTripMs) + (bytes / network.BytesPerMs);
        return runMs >= Math.Max(RunMsMin, GainMin * transferMs);
    }
}
