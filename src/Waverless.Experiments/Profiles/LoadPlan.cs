using Waverless.Experiments.Load;

namespace Waverless.Experiments.Profiles;

/// <summary>A validated load profile.</summary>
/// <param name="Stages">
/// Stages that set the number of users over time. The first stage starts with 0 users.
/// </param>
/// <param name="Calls">Calls that users make.</param>
internal sealed record LoadPlan(IReadOnlyList<LoadStage> Stages, IReadOnlyList<PlannedCall> Calls)
{
    public int UsersMax { get; } = Stages.Max(stage => stage.Users);

    public TimeSpan Duration { get; } =
        Stages.Aggregate(TimeSpan.Zero, (sum, stage) => sum + stage.Duration);

    /// <summary>Returns the number of users at a time after the start.</summary>
    public double UsersAt(TimeSpan time)
    {
        var before = 0;
        foreach (var (users, length) in Stages)
        {
            if (time < length)
            {
                return before + ((users - before) * (time / length));
            }

            time -= length;
            before = users;
        }

        return 0;
    }

    /// <summary>
    /// Selects a call and returns its index. The probability of each call is proportional to its
    /// <see cref="PlannedCall.Share"/>.
    /// </summary>
    /// <param name="at">Random number between 0 and 1.</param>
    public int Select(double at)
    {
        var left = at * Calls.Sum(call => call.Share);
        for (var index = 0; index < Calls.Count - 1; index++)
        {
            left -= Calls[index].Share;
            if (left < 0)
            {
                return index;
            }
        }

        return Calls.Count - 1;
    }
}

/// <summary>A stage of a load plan.</summary>
/// <param name="Users">Number of users at the end of the stage.</param>
/// <param name="Duration">Duration.</param>
internal readonly record struct LoadStage(int Users, TimeSpan Duration);

/// <summary>A call that users make.</summary>
/// <param name="Name">Name in the results.</param>
/// <param name="Http">The request.</param>
/// <param name="Share">Frequency relative to the other calls.</param>
/// <param name="ThinkMin">Shortest pause after the call.</param>
/// <param name="ThinkMax">Longest pause after the call.</param>
internal sealed record PlannedCall(
    string Name,
    HttpCall Http,
    double Share,
    TimeSpan ThinkMin,
    TimeSpan ThinkMax
);
