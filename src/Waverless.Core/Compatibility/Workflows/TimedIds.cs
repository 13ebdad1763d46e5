using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Compatibility;

/// <summary>At level 1.2, a new run also gets the waiting events that are up to 10 s older.</summary>
internal sealed class TimedIds : ExclusiveIds
{
    public override bool MarksClaims => false;

    // Both signs are needed, because turns also write the record, and clocks can jump.
    public override bool PrecedesRun(TurnContext turn, Workflow run, KvEntry? claim) =>
        turn.Input.Kind == WorkflowInputKind.Event
        && claim?.Number > turn.Host.EventRevision
        && turn.Event.CreatedMs + StoreClock.SkewMaxMs < run.CreatedAt.ToUnixTimeMilliseconds();
}
