using Waverless.Concurrency;

namespace Waverless.Nodes;

/// <summary>The kinds of background work for removals and lockouts.</summary>
internal static class NodeWork
{
    public static WorkKind Removal { get; } =
        new(
            "removal",
            "Removing app",
            "The app's data uses space, and its name cannot be deployed."
        );

    public static WorkKind Lockout { get; } =
        new("closure", "Opening the", "Its calls get status 503, and its events wait.");
}
