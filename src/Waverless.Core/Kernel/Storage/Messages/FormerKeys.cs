using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv.Messages;

/// <summary>Marks the partition keys that work has kept through a change of the app's key.</summary>
/// <remarks>The mark is part of the baggage, so work inherits the mark with the key.</remarks>
internal static class FormerKeys
{
    /// <summary>The former key of work that had none. No key has this normal form.</summary>
    public const string None = "/";

    public static WorkContext Mark(in WorkContext context, string key) =>
        context with
        {
            Baggage = context.Baggage.With(BaggageTag.FormerKey, key),
        };

    /// <summary>Returns whether an event has kept its key through a change of the key.</summary>
    public static bool IsKeptBy(DeployedFunction function, EventRecord record) =>
        WorkKeys.PredatesKeyChange(function.App, record.CreatedMs)
        && !record.Kind.IsKeyChange()
        && (
            record.Has(EventTraits.Addressed)
            || function.Manifest.PartitionBy?.InEvent(record) is null
        );
}
