using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Starts the functions that handle the failures of others, in the commit that creates the dead
/// letter.
/// </summary>
internal static class FailureHandlers
{
    /// <summary>
    /// Marks the messages for these functions. If one of them fails permanently, its dead letter starts no
    /// other function, so that failures never multiply.
    /// </summary>
    private static ReadOnlySpan<byte> Tag => "dead letter"u8;

    /// <summary>Adds a message for each function that handles the failure.</summary>
    /// <param name="commit">Commit that creates the dead letter.</param>
    /// <param name="catalog">Deployed functions.</param>
    /// <param name="letter">The dead letter.</param>
    /// <param name="nowMs">Current time in Unix milliseconds.</param>
    public static void AddTo(Commit commit, CatalogSnapshot catalog, DeadLetter letter, long nowMs)
    {
        var failed = letter.Record;
        if (failed.Kind == EventKind.Message && failed.Key.Span.SequenceEqual(Tag))
        {
            return;
        }

        byte[]? payload = null;
        foreach (var function in catalog.Apps.Values.SelectMany(app => app.Functions.Values))
        {
            if (Handles(function, letter.Function))
            {
                payload ??= FailureMessage.Of(letter);
                FollowUp.Add(
                    commit,
                    letter.Id.Partition,
                    function.Address,
                    payload,
                    Tag.ToArray(),
                    failed,
                    nowMs
                );
            }
        }
    }

    private static bool Handles(DeployedFunction function, FunctionAddress failed) =>
        function.Manifest.DeadLettersOf is { } handled
        && function.Address != failed
        && (handled.IsEmpty ? function.Address.App == failed.App : handled.Contains(failed));
}
