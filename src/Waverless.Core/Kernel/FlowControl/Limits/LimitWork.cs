using Waverless.Concurrency;

namespace Waverless.Flow;

/// <summary>The kinds of background work for named limits.</summary>
internal static class LimitWork
{
    public static WorkKind Limit { get; } =
        new(
            "limit",
            "Starting work under the limit",
            "Events and steps wait, and calls get status 429."
        )
        {
            IsUrgent = true,
        };

    public static WorkKind Circuit { get; } =
        new("circuit", "Closing a circuit of the limit", "Events and steps wait.");

    public static WorkKind Credit { get; } =
        new(
            "credit",
            "Getting credit for",
            "Limited events and steps wait, and calls get status 429."
        );

    public static WorkKind Holds { get; } =
        new(
            "holds",
            "Storing the delays of",
            "A restart would end requested delays and close circuits."
        );
}
