using Waverless.Kv;

namespace Waverless.Events;

/// <summary>The effects of a replay on the work that an event belongs to.</summary>
internal interface IReplayRules
{
    /// <summary>Returns why a dead letter must not run again. Null if it can.</summary>
    string? FindObstacle(DeadLetter letter);

    /// <summary>Adds the new state of the event's work to the commit of its replay.</summary>
    ValueTask AddToAsync(Commit commit, DeadLetterId id, EventRecord record);
}
