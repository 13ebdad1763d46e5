using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>Finds the result of a run in the run's record.</summary>
internal static class RunResults
{
    /// <exception cref="InvocationRefusedException">The run has no result.</exception>
    public static void DemandResult(this RunRecord run)
    {
        var reason = run switch
        {
            { State: SplitRunState.Failed } => "it has failed. Start it again",
            { State: SplitRunState.Cancelled } => "it was cancelled. Start it again",
            { State: not SplitRunState.Succeeded } => "it has not ended. Wait for its end",
            { Format: RunFormat.Values } => "an earlier release has begun it. Read its outputs",
            _ => null,
        };
        if (reason is not null)
        {
            throw new InvocationRefusedException(
                InvocationStatus.Conflict,
                $"The run '{run.Id.Name}' has no result, because {reason}."
            );
        }
    }

    /// <summary>Returns the key with the response of a task of the last function.</summary>
    /// <remarks>
    /// An output must match its entry in <see cref="RunRecord.Fingerprints"/>. Without an output, the key
    /// of an empty response is absent, and the sizes must add up to <see cref="RunRecord.ResultBytes"/>.
    /// </remarks>
    public static string ResultKeyOf(this RunRecord run, int number) =>
        run.Steps[^1].Output is { } pattern
            ? SplitKeys.Output(pattern, run.Id.Name, number)
            : ResultKeys.Kept(run.Id, run.SlotOf(run.Steps.Length - 1, number), number);

    /// <summary>Returns the responses that an ended run keeps. Null if there are none.</summary>
    public static KeptResult? FindKept(this RunRecord run)
    {
        if (run is not { State: SplitRunState.Succeeded, ResultBytes: > 0, Fingerprints: null })
        {
            return null;
        }

        var slots = run.SlotsOf(run.Steps.Length - 1).ToList();
        return new(ResultKeys.KeeperOf(run.Id), slots[0], slots.Count);
    }
}
