using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Hosting.Logs;

namespace Waverless.Telemetry.Loki;

/// <summary>Sends a host's log to Loki. Logging never waits for the network.</summary>
[ProviderAlias("Loki")]
internal sealed class LokiLoggerProvider(
    LokiQueue queue,
    LokiMetrics metrics,
    LokiSender sender,
    TimeProvider time
) : ILoggerProvider
{
    private const string FunctionPrefix = "Waverless.Functions.";

    // Limits the number of distinct app labels, because Loki stores a stream for each label.
    private readonly MetricLabels _labels = new();

    public static LokiLoggerProvider Create(LokiTarget target, IServiceProvider services)
    {
        var time = services.GetRequiredService<TimeProvider>();
        var queue = new LokiQueue();
        var metrics = new LokiMetrics(services.GetRequiredService<IMeterFactory>());
        var service = services.GetService<IHostEnvironment>()?.ApplicationName ?? "waverless";
        var body = new LokiBody(service, NodeResource.NodeOf(services));
        var logger = services.GetRequiredService<NodeLoggers>().CreateLogger<LokiSender>();
        var health = services.GetRequiredService<BackgroundHealth>();
        var sender = new LokiSender(target, queue, body, metrics, time, logger, health);
        return new LokiLoggerProvider(queue, metrics, sender, time);
    }

    public ILogger CreateLogger(string categoryName)
    {
        var function = categoryName.StartsWith(FunctionPrefix, StringComparison.Ordinal)
            ? categoryName[FunctionPrefix.Length..]
            : null;
        return new LokiLogger(categoryName, function, this);
    }

    public void Dispose() => sender.Dispose();

    /// <summary>Queues a line. The line is dropped if the queue is full.</summary>
    /// <param name="function">
    /// Function or app that the line belongs to. Null for lines of the host.
    /// </param>
    /// <param name="level">Severity.</param>
    /// <param name="line">The line as a JSON object in UTF-8.</param>
    public void Add(string? function, LogLevel level, byte[] line)
    {
        var app = function is null ? null : _labels.App(function.Split('/')[0]);
        var since1970 = time.GetUtcNow() - DateTimeOffset.UnixEpoch;
        var entry = new LokiEntry(app, level, since1970.Ticks * TimeSpan.NanosecondsPerTick, line);
        if (!queue.TryAdd(entry))
        {
            metrics.Dropped();
        }
    }
}
