using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Compatibility;

/// <summary>Without <see cref="Behaviors.StrictJobs"/>, a replay ignores the event's job or call.</summary>
internal sealed class UncheckedReplays : IReplayRules
{
    public static IReplayRules Adapt(IReplayRules latest, Behaviors behaviors) =>
        behaviors.StrictJobs ? latest : new UncheckedReplays();

    public string? FindObstacle(DeadLetter letter) => null;

    public ValueTask AddToAsync(Commit commit, DeadLetterId id, EventRecord record) => default;
}
