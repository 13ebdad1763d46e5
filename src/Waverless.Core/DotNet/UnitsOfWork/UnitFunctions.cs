using System.Runtime.CompilerServices;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>Creates the function as which units of work run in an app version. Thread-safe.</summary>
internal static class UnitFunctions
{
    /// <summary>A valid name, because other nodes parse the address of a caller.</summary>
    public const string Name = "_unit-of-work";

    private static readonly ConditionalWeakTable<DeployedApp, DeployedFunction> Plain = [];
    private static readonly ConditionalWeakTable<DeployedApp, DeployedFunction> Across = [];

    public static DeployedFunction Of(DeployedApp app, bool isAcross) =>
        (isAcross ? Across : Plain).GetOrAdd(app, Create, isAcross);

    private static DeployedFunction Create(DeployedApp app, bool isAcross)
    {
        if (app.Loaded is not ManagedApp)
        {
            throw new InvalidOperationException(
                $"A unit of work cannot run in '{app.Manifest.Name}', which is not an app of the host's "
                    + ".NET functions. Select such an app with InApp, or commit a KvBatch."
            );
        }

        var all = KeyOperations.Get | KeyOperations.Set | KeyOperations.Delete;
        var manifest = new FunctionManifest
        {
            Name = Name,
            Commit = CommitMode.Atomic,
            Kvs = [new(KeyPattern.Parse("{*}"), all)],
            Traits = new() { IsHostCode = true, CallsUndeclared = true },
            Tenants = isAcross ? TenantMode.Across : default,

            // Each request has its own timeout.
            Limits = new() { Timeout = FunctionLimits.TimeoutMax },

            // A delegate has no input that the history could show or replay.
            History = HistoryMode.Off,
        };
        var gate = new Gate(manifest.Limits.Concurrency, manifest.Limits.Queue, app.Time);
        var function = new DeployedFunction(app, manifest, index: -1, gate);
        function.Plan = app.Plugins.PlanOf(function);
        return function;
    }
}
