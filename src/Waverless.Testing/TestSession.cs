using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Waverless.Concurrency;
using Waverless.Hosting;
using Waverless.Nodes;
using Waverless.Testing.Clocks;
using Waverless.Testing.Records;

namespace Waverless.Testing;

/// <summary>
/// The clock and the recorded invocations and messages of one host that runs in a test.
/// </summary>
internal sealed class TestSession
{
    private readonly Lock _lock = new();
    private WaverlessTestHost? _host;

    public TestSession(
        IOptions<WaverlessTestOptions> options,
        AppSources sources,
        ApplicationClock? kept = null
    )
    {
        Options = options.Value;
        Clock = new TestClock(Options.StartTime, Activity);
        Time = kept?.Time ?? Clock;
        Recorder = new NodeRecorder { Now = Time.GetUtcNow, Json = new(sources.Functions) };
        Probe = new NodeProbe
        {
            Activity = Activity,
            Observer = Recorder,
            WorkflowFailed = FailedWorkflows.Add,
            DelayClock = TimeProvider.System,
            Random = new Random(0),
        };
    }

    public WaverlessTestOptions Options { get; }

    public NodeActivity Activity { get; } = new();

    /// <summary>Has no timers unless <see cref="HasTestClock"/> is true.</summary>
    public TestClock Clock { get; }

    /// <summary>The clock that the host uses.</summary>
    public TimeProvider Time { get; }

    public bool HasTestClock => Time == Clock;

    public NodeRecorder Recorder { get; }

    public NodeProbe Probe { get; }

    public PublishedMessages Published { get; } = new();

    public FailedWorkflows FailedWorkflows { get; } = new();

    /// <summary>Returns the host for the test. All calls return the same object.</summary>
    public WaverlessTestHost HostOf(IServiceProvider services)
    {
        lock (_lock)
        {
            return _host ??= new WaverlessTestHost(services, this);
        }
    }
}

/// <summary>
/// Runs the test clock at normal speed once the host stops or is disposed. The node's shutdown
/// timeouts could not expire otherwise. This service depends on the node, so that the host disposes
/// the service before the node.
/// </summary>
internal sealed class TestShutdown : IHostedService, IDisposable
{
    private readonly TestSession _session;
    private readonly CancellationTokenRegistration _stopping;

    public TestShutdown(TestSession session, Node node, IHostApplicationLifetime lifetime)
    {
        ArgumentNullException.ThrowIfNull(node);
        _session = session;
        _stopping = lifetime.ApplicationStopping.Register(session.Clock.Release);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken)
    {
        _session.Clock.Release();
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        _session.Clock.Release();
        _stopping.Dispose();
    }
}

/// <summary>Marks a test host that keeps the clock of its application.</summary>
internal sealed record ApplicationClock(TimeProvider Time);
