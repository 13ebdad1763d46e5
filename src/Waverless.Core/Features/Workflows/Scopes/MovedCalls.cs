using System.Security.Cryptography;

namespace Waverless.Workflows;

/// <summary>Stops a run whose code requests a recorded call at a later place than its history.</summary>
/// <remarks>
/// A replay matches calls by position and function, so that their inputs can change. If the code gains a call
/// in a series, each later call would get the result of its neighbor, and the last one would run twice.
/// </remarks>
internal sealed class MovedCalls(WorkflowRun run)
{
    // Positions of the recorded calls for which the code has passed another input.
    private Dictionary<(string Function, string Digest), int>? _replaced;

    public static string DigestOf(ReadOnlySpan<byte> input) =>
        Convert.ToBase64String(SHA256.HashData(input).AsSpan(0, 18));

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
            (_replaced ??= []).TryAdd((call.Name, recorded), run.Cursor.Position - 1);
        }
    }
}
