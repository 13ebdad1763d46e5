using Waverless.Kv;

namespace Waverless.Workflows;

/// <summary>Changes the status of a run that has ended.</summary>
internal static class EndedStatus
{
    /// <summary>Records a stop that arrives after the end, so that a restart can follow the stop.</summary>
    public static async ValueTask RecordLateStopAsync(
        TurnContext turn,
        Workflow? status,
        KvEntry? stored
    )
    {
        if (
            turn.Input.Stops
            && status is { HasEnded: true, WasStopped: false }
            && !TurnInputs.GivesUpCompensation(turn, status)
            && stored is { } entry
        )
        {
            await ReplaceAsync(turn, entry, status with { HasLateStop = true });
        }
    }

    /// <summary>Replaces a stored status unless it has changed, and keeps its expiry.</summary>
    /// <remarks>Host code can replace the status at any time, and that must not fail the turn.</remarks>
    public static async ValueTask ReplaceAsync(TurnContext turn, KvEntry stored, Workflow status)
    {
        var commit = new Commit();
        commit.RequireRevision(stored.Key.Span, stored.Number, KeyArea.System);
        var lifetimeMs = Math.Max(1, stored.DeadlineMs - turn.NowMs);
        commit.PutFor(stored.Key.Span, WorkflowJson.Write(status), lifetimeMs, KeyArea.System);
        await turn.Host.TryCommitAsync(turn.Call.Home, commit);
    }
}
