namespace Waverless.Workflows;

/// <summary>Stops a run whose code requests a recorded call at a later place than its history.</summary>
/// <remarks>
/// A replay matches calls by position and function, so that their inputs can change. If the code gains a call
/// in a series, each later call would get the result of its neighbor, and the last one would run twice.
/// </remarks>
internal sealed class MovedCalls(WorkflowRun run)
{
    // The recorded calls for which the code has passed another input.
    private Dictionary<(string Function, string Input), long>? _replaced;

    /// <summary>Checks the input that the code has passed for a recorded or new call.</summary>
    public void Check(HistoryItem call, ReadOnlySpan<byte> input, bool isNew)
    {
        if (
            call is { Data.IsEmpty: true } or { IsRejected: true }
            || (!isNew && call.Data.Span.SequenceEqual(input))
        )
        {
            return;
        }

        if (
            _replaced?.TryGetValue((call.Name, Convert.ToBase64String(input)), out var step) == true
        )
        {
            run.Block(
                $"The code no longer matches the history at step {step}. It passes another input to that "
                    + $"call of '{call.Name}', and the recorded input to a later call. Keep the recorded "
                    + "calls in their order, and add new calls after them."
            );
        }
        else if (!isNew)
        {
            (_replaced ??= []).TryAdd(
                (call.Name, Convert.ToBase64String(call.Data.Span)),
                call.Step
            );
        }
    }
}
