using Waverless.Concurrency;

namespace Waverless.Repartitioning;

/// <summary>The kinds of background work for repartitioning.</summary>
internal static class LayoutWork
{
    public static WorkKind Repartition { get; } =
        new(
            "repartition",
            "Repartitioning app",
            "The app stays in its former partitions, or is paused."
        );

    public static WorkKind KeySurvey { get; } =
        new("key_survey", "Checking the keys of app", "Code does not find some stored keys.");
}
