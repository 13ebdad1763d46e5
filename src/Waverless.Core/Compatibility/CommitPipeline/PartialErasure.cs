using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Compatibility;

/// <summary>Leaves erased values in waiting events, or in the failures of other apps.</summary>
internal sealed class PartialErasure(FullErasure full, Behaviors behaviors) : IErasureReach
{
    public ErasureStep EventStep =>
        behaviors.EraseWaitingEvents ? full.EventStep : ErasureStep.DeadLetters;

    // Events that keep their values need only the time of a quick function.
    public TimeSpan DrainTimeout =>
        behaviors.EraseWaitingEvents ? full.DrainTimeout : full.DrainTimeout / 10;

    public static IErasureReach Adapt(FullErasure full, Behaviors behaviors) =>
        behaviors.EraseWaitingEvents && behaviors.EraseHistory
            ? full
            : new PartialErasure(full, behaviors);

    public IEnumerable<string> AppsToRedact(CatalogSnapshot catalog, string app) =>
        catalog.AppsWithAccessTo(app, behaviors.EraseHistory);

    public void OnValuesKept(string app) =>
        behaviors.Traps.Report(
            nameof(Behaviors.EraseWaitingEvents),
            $"Waiting events of app '{app}' keep the value of an erased key."
        );
}
