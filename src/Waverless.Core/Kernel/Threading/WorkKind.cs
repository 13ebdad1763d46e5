namespace Waverless.Concurrency;

/// <summary>A kind of background work that reports to <see cref="BackgroundHealth"/>.</summary>
/// <remarks>Each component declares its own kinds.</remarks>
/// <param name="Name">Value of the metric label <c>work</c>.</param>
/// <param name="Title">Start of a sentence about the work. The subject of the work follows.</param>
/// <param name="Impact">Consequence of a lasting failure.</param>
internal sealed record WorkKind(string Name, string Title, string Impact)
{
    public static WorkKind Progress { get; } =
        new("progress", "Making progress in", "Calls can time out, and events are delayed.")
        {
            IsUrgent = true,
        };

    public static WorkKind Unexpected { get; } =
        new(
            "unexpected",
            "A background task for",
            "Work can be delayed until the node is restarted."
        )
        {
            IsUrgent = true,
        };

    /// <summary>Whether the work counts as failing after its first failure.</summary>
    public bool IsUrgent { get; init; }
}
