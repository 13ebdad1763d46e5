using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Enqueues messages for dead-letter handler functions in the commit that creates the dead letter.
/// </summary>
internal static class FailureHandlers
{
    /// <summary>
    /// Marks messages for dead-letter handlers. If such a message becomes a dead letter itself, no
    /// handler is started for it, which prevents endless chains of failures.
    /// </summary>
    private static ReadOnlySpan<byte> Tag => "dead letter"u8;

    /// <summary>Returns whether an event is the message for a handler of dead letters.</summary>
    public static bool IsNotice(EventRecord record) =>
        record.Kind == EventKind.Message && record.Key.Span.SequenceEqual(Tag);

    /// <summary>Adds a message for each function that handles the failure.</summary>
    /// <param name="commit">Commit that creates the dead letter.</param>
    /// <param name="catalog">Deployed functions.</param>
    /// <param name="letter">The dead letter.</param>
    /// <param name="nowMs">Current time in Unix milliseconds.</param>
    public static void AddTo(Commit commit, CatalogSnapshot catalog, DeadLetter letter, long nowMs)
    {
        var failed = letter.Record;
        if (IsNotice(failed))
        {
            return;
        }

        failed = failed with
        {
            Context = failed.Context.InTenant(catalog.TenantOf(letter.Function.App, failed)),
        };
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
                    FollowUp.PlaceOf(
                        catalog,
                        letter.Function,
                        failed,
                        function.Address,
                        failed.Body.Span
                    ),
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
