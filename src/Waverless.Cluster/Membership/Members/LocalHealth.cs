namespace Waverless.Cluster.Membership;

/// <summary>
/// Estimates how slow the local node is (the local health multiplier of the Lifeguard protocol). A
/// node that misses responses from many other nodes is probably slow itself, so it waits longer
/// before it suspects them.
/// </summary>
internal sealed class LocalHealth
{
    /// <summary>Worst score. Timeouts are multiplied by the score plus one.</summary>
    public const int ScoreMax = 8;

    /// <summary>Current score. 0 means that no responses were missed lately.</summary>
    public int Score { get; private set; }

    public void Improve() => Score = Math.Max(0, Score - 1);

    public void Degrade(int by = 1) => Score = Math.Min(ScoreMax, Score + by);

    public TimeSpan Scale(TimeSpan time) => time * (Score + 1);
}
