using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Compatibility;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Storage;

namespace Waverless.Simulation;

/// <summary>
/// The level and the compatibility options of a simulated node. The code of a real host resolves them, so
/// a test can select only the behaviors that a user can select.
/// </summary>
internal sealed class SimLevel
{
    private static readonly AsyncLocal<string?> Selected = new();

    /// <param name="name">A value of <c>Waverless:Defaults</c>. Empty for no level.</param>
    /// <param name="change">Sets compatibility options.</param>
    /// <param name="loggers">Receives the warnings about traps. Null to discard them.</param>
    public SimLevel(
        string name,
        Action<WaverlessCompatibilityOptions>? change = null,
        ILoggerFactory? loggers = null
    )
    {
        var options = new WaverlessOptions { Defaults = name };
        change?.Invoke(options.Compatibility);
        Assert.Empty(BehaviorSettings.Validate(options));
        Behaviors = BehaviorSettings.Resolve(options, loggers ?? NullLoggerFactory.Instance);
        if (Behaviors.TreatCancelledAsEnded)
        {
            // At this level, the context of a run that a stopping node has cancelled throws another type.
            NodeLog.Expect(LogId.AbandonedFunctionThrew);
        }
    }

    public static SimLevel Latest => new(TestLevel.Latest);

    /// <summary>The level that the caller has selected, by default the latest.</summary>
    public static SimLevel Current => new(Selected.Value ?? TestLevel.Latest);

    public Behaviors Behaviors { get; }

    public StorageLimits StorageLimits => LevelLimits.OfStorage(Behaviors);

    /// <summary>Selects the level of the simulations that the calling code creates.</summary>
    public static void Select(string name) => Selected.Value = name;

    /// <summary>Returns the latest level with changed options.</summary>
    public static SimLevel With(Action<WaverlessCompatibilityOptions> change) =>
        new(TestLevel.Latest, change);

    /// <summary>Adds the behaviors, and the limits of keys and values unless the test has set them.</summary>
    public NodeSettings ApplyTo(NodeSettings settings)
    {
        Assert.True(settings.Behaviors == new Behaviors(), "Set the simulation's Level instead.");
        return settings with
        {
            Behaviors = Behaviors,
            Kv = settings.Kv == new KvLimits() ? LevelLimits.OfNode(Behaviors, true) : settings.Kv,
        };
    }

    /// <param name="tenants">Null if the node has no tenants.</param>
    public ContextRule CreateContexts(ITenantSource? tenants = null)
    {
        var services = new ServiceCollection().BuildServiceProvider();
        return new(Behaviors)
        {
            Services = services,
            TenantSource = tenants,
            Sources = ContextBehaviors.SourcesOf(Behaviors, services, () => new CultureSource()),
        };
    }
}
