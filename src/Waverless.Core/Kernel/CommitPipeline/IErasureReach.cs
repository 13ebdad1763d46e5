using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Selects the copies of a value that <see cref="KeyEraser"/> removes.</summary>
internal interface IErasureReach
{
    ErasureStep EventStep { get; }

    /// <summary>Maximum wait for the events of a key to run before their values are erased.</summary>
    TimeSpan DrainTimeout { get; }

    /// <summary>Returns the apps whose stored failures can quote a value of an app.</summary>
    IEnumerable<string> AppsToRedact(CatalogSnapshot catalog, string app);

    /// <summary>Called if events of an app still have the value after their step.</summary>
    void OnValuesKept(string app);
}

/// <summary>Selects all copies.</summary>
internal sealed class FullErasure : IErasureReach
{
    public ErasureStep EventStep => ErasureStep.Events;

    public TimeSpan DrainTimeout => TimeSpan.FromSeconds(2);

    public IEnumerable<string> AppsToRedact(CatalogSnapshot catalog, string app) =>
        catalog.AppsWithAccessTo(app, includesHost: true);

    public void OnValuesKept(string app) { }
}
