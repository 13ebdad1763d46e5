using System.Security.Cryptography;

namespace Waverless.Workflows;

/// <summary>Finds the recorded steps and calls to which changed code passes other values.</summary>
/// <remarks>
/// A replay matches calls by position and function, so that their inputs can change. If the code gains a call
/// in a series, each later call would get the result of its neighbor, and the last one would run twice.
/// Such a moved call stops a scoped run.
/// </remarks>
internal sealed class ChangedInputs(WorkflowRun run)
{
    // Positions of the recorded calls for which the code has passed another input.
    private Dictionary<(string Function, string Digest), int>? _replaced;

    /// <inheritdoc cref="Workflow.ChangedInputs"/>
    public string[] Found { get; private set; } = [];

    public static string DigestOf(ReadOnlySpan<byte> input) =>
        Convert.ToBase64String(SHA256.HashData(input).AsSpan(0, 18));

    /// <summary>Checks the number of ids that the code has created before the last step.</summary>
    public void CheckIds(HistoryItem step)
    {
        if (step.Guids != 0 && step.Guids != run.Ids.Guids)
        {
            Report(
                step,
                $"follows {run.Ids.Guids} ids from NewGuid, but has followed {step.Guids}"
            );
        }
    }

    /// <summary>Checks the input of a detached start. The digest is null for other writes.</summary>
    public void CheckStart(HistoryItem write, string? digest)
    {
        if (write.InputDigest is { } recorded && recorded != digest)
        {
            Report(write, "has started a workflow with another input than the code passes now");
        }
    }

    /// <summary>Checks the input that the code has passed for a recorded or new call.</summary>
    public void Check(HistoryItem call, ReadOnlySpan<byte> input, bool isNew)
    {
        if (
            call is { Data.IsEmpty: true, InputDigest: null } or { IsRejected: true }
            || (
                isNew
                    ? _replaced is null
                    : call.InputDigest is null && call.Data.Span.SequenceEqual(input)
            )
        )
        {
            return;
        }

        var (passed, recorded) = (DigestOf(input), call.InputDigest ?? DigestOf(call.Data.Span));
        if (
            (isNew || passed != recorded)
            && _replaced?.TryGetValue((call.Name, passed), out var at) == true
        )
        {
            var step = run.History[at].Step;
            run.Block(
                $"The code no longer matches the history at step {step}. It passes another input to that "
                    + $"call of '{call.Name}', and the recorded input to a later call. Keep the recorded "
                    + "calls in their order, and add new calls after them.",
                at
            );
        }
        else if (passed != recorded)
        {
            if (run is ScopedRun)
            {
                (_replaced ??= []).TryAdd((call.Name, recorded), run.Cursor.Position - 1);
            }

            Report(call, "has run with another input than the code passes now");
        }
    }

    private void Report(HistoryItem step, string difference)
    {
        var text = $"Step {step.Step}, the {step}, {difference}.";
        if (run.Setup.HoldsOnChangedInput)
        {
            run.Block(
                $"The code no longer matches the history. {text} Keep the old values for running workflows "
                    + $"with Changed, or retry the workflow from step {step.Step}.",
                run.Cursor.Position - 1
            );
        }
        else if (Found.Length < WorkflowLimits.ReportedMax)
        {
            Found = [.. Found, text];
        }
    }
}
