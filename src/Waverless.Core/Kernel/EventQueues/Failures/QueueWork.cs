using Waverless.Concurrency;

namespace Waverless.Events;

/// <summary>The kinds of background work for events.</summary>
internal static class QueueWork
{
    public static WorkKind Fairness { get; } =
        new("fairness", "Sharing the slots of", "Further keys wait behind the backlog.");

    public static WorkKind Stall { get; } =
        new("events", "Running the events of", "The function's due events make no progress.");

    public static WorkKind Outbox { get; } =
        new("outbox", "Sending the messages of", "Messages to other partitions are delayed.");

    public static WorkKind Completions { get; } =
        new(
            "completions",
            "Completing the events of",
            "Completed events run again after a restart."
        );

    public static WorkKind KeySets { get; } =
        new(
            "key_sets",
            "Tracking the sets of keys in",
            "Functions that wait for a set are delayed."
        );

    public static WorkKind SetCleanup { get; } =
        new("set_cleanup", "Deleting the unused sets of app", "Their records use space.");

    public static WorkKind EventRead { get; } =
        new("event_read", "Reading the events of", "The events are delayed.");

    public static WorkKind Sweep { get; } =
        new(
            "sweep",
            "Removing the cancelled events of app",
            "The events count toward quotas until their turn."
        );

    public static WorkKind DeadLetterRead { get; } =
        new("dead_letter_read", "Reading the dead letters of", "The dead letters are not counted.");

    public static WorkKind DeadLetterPurge { get; } =
        new(
            "dead_letter_purge",
            "Deleting the expired dead letters of app",
            "The dead letters use space."
        );
}
