using Waverless.Concurrency;

namespace Waverless.History;

/// <summary>The kinds of background work for the history.</summary>
internal static class HistoryWork
{
    public static WorkKind History { get; } =
        new("history", "Writing the", "Invocations are missing from the history.");

    public static WorkKind HistoryRead { get; } =
        new("history_read", "Reading the", "Searches omit invocations, and erasures can fail.");
}
