using Waverless.Concurrency;
using Waverless.Timers;

namespace Waverless.Nodes;

/// <summary>The components of a node that fire timers and delete expired keys.</summary>
internal sealed class NodeTimers
{
    private readonly NodeReadiness _readiness;

    public NodeTimers(NodeFoundation node, NodeEvents events, NodeWrites writes)
    {
        var parts = node.Parts;
        var deadlines = new DeadlineParts
        {
            IsLocal = node.IsLocal,
            IsServed = partition => node.Connection?.IsServed(partition) ?? true,
            Commits = writes.Commits,
            Local = node.LocalEngine,
            KeyRetention = parts.Settings.IdempotencyRetention,
            Catalog = node.Catalog,
            Backlog = node.Backlog,
            Rules = node.Rules,
            ResumeTimers = app => Setup!.OnResumed(app),
            Events = events.Queues,
            Sweeps = writes.Sweeps,
            Records = events.Parts.Records,
            Remote = events.Parts.Remote,
            HasOtherVersions = events.Parts.HasOtherVersions,
            Tasks = node.Tasks,
            Time = parts.Time,
            AlarmTime = parts.AlarmTime ?? parts.Time,
            Metrics = new(parts.Meters, parts.Labels),
            Logger = parts.Loggers.CreateLogger("Waverless.Timers"),
        };
        _readiness = node.Readiness;
        Deadlines = new DeadlineDriver(deadlines);
        events.Parts.Released = Deadlines.Busy.OnReleased;
        node.Catalog.Plugins.Add(Firings);
        Setup = new TimerSetup(deadlines);
        Missing = new MissingFunctions(deadlines, Deadlines.Unreadable);
        Clock = new ClockGuard(deadlines);
        Sets = new(node, events.Queues);
        node.Rules.Resumed += Setup.OnResumed;
        node.RuleStore.Loaded += Deadlines.OnRulesLoaded;
    }

    public DeadlineDriver Deadlines { get; }

    public LastFirings Firings { get; } = new();

    public TimerSetup Setup { get; }

    public MissingFunctions Missing { get; }

    public ClockGuard Clock { get; }

    /// <summary>Null if unused sets of keys are kept.</summary>
    public SetCleanup Sets { get; }

    /// <summary>Called when the functions of an app or the owner of its data have changed.</summary>
    public void OnAppChanged(string app)
    {
        Setup.OnDeployed(app);
        Sets?.Schedule(app);

        // Skip the check during startup. It would report the functions of apps that are not deployed
        // yet as missing.
        if (_readiness.IsReady)
        {
            Missing.Check(app);
        }
    }
}
