using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using Waverless.AspNetCore.Hosts;
using Waverless.Concurrency;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>A failing export shows in the log and in health.</summary>
[Collection(AloneInProcess.Name)]
[ExpectsLog(LogId.ExportFailed, LogId.LokiRefused)]
public sealed class ExportFailureTests
{
    private const string Otlp = "Waverless:Telemetry:Otlp";

    private readonly ConcurrentQueue<string> _warnings = new();

    [Theory]
    [InlineData(Otlp, 401, 3)]
    [InlineData(Otlp, 503, 3)]
    [InlineData("Waverless:Telemetry:Loki", 401, 1)]
    public async Task A_refused_export_is_logged_once_and_degrades_health_until_it_succeeds(
        string setting,
        int status,
        int signals
    )
    {
        await using var collector = await Receiver.StartAsync();
        collector.Answer = () => status;
        await using var node = await StartAsync(setting, collector.Address);

        await CallUntilAsync(
            node,
            () => FailingOf(node).Count(work => work.Failures > 1) == signals
        );

        Assert.All(FailingOf(node), work => Assert.Contains($"{status}", work.Reason));
        Assert.Equal(signals, _warnings.Count);
        Assert.All(_warnings, warning => Assert.Contains(collector.Address, warning));
        Assert.Contains("Degraded", await node.Client.GetStringAsync("/health/ready"));
        Assert.Contains("Healthy", await node.Client.GetStringAsync("/health/live"));

        collector.Answer = () => (int)HttpStatusCode.OK;
        await CallUntilAsync(node, () => FailingOf(node).Count == 0);
        Assert.DoesNotContain("Degraded", await node.Client.GetStringAsync("/health/ready"));
    }

    [Theory]
    [InlineData("http/protobuf")]
    [InlineData("grpc")]
    public async Task A_collector_that_is_down_degrades_only_its_own_host(string protocol)
    {
        // A bound socket that does not listen refuses connections.
        using var down = new System.Net.Sockets.Socket(
            System.Net.Sockets.SocketType.Stream,
            System.Net.Sockets.ProtocolType.Tcp
        );
        down.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var collector = await Receiver.StartAsync();
        await using var other = await StartAsync(Otlp, collector.Address);
        await using var node = await StartAsync(
            Otlp,
            $"http://127.0.0.1:{((IPEndPoint)down.LocalEndPoint!).Port}",
            protocol
        );

        await CallUntilAsync(node, () => FailingOf(node).Count == 3);

        Assert.Equal(3, _warnings.Count);
        Assert.Empty(FailingOf(other));
    }

    [Fact]
    public async Task An_exporter_that_throws_degrades_health_until_it_succeeds()
    {
        await using var collector = await Receiver.StartAsync();
        await using var node = await StartAsync(Otlp, collector.Address);
        using var meter = new Meter(nameof(ExportFailureTests));
        using var exporter = new BrokenExporter(
            new() { Endpoint = new(collector.Address), Protocol = OtlpExportProtocol.HttpProtobuf }
        );
        using var reader = new BaseExportingMetricReader(exporter);
        using var provider = Sdk.CreateMeterProviderBuilder()
            .AddMeter(meter.Name)
            .AddReader(reader)
            .Build();
        meter.CreateCounter<int>("calls").Add(1);

        reader.Collect();
        reader.Collect();
        Assert.Contains("a method is missing", Assert.Single(FailingOf(node)).Reason);
        Assert.Contains("a method is missing", Assert.Single(_warnings));

        exporter.IsBroken = false;
        reader.Collect();
        Assert.Empty(FailingOf(node));
    }

    private static IReadOnlyList<FailingWork> FailingOf(WebNode node) =>
        node.Services.GetRequiredService<BackgroundHealth>().Failing;

    private static Task CallUntilAsync(WebNode node, Func<bool> condition) =>
        Eventually.HoldsAsync(async () =>
        {
            await node.Client.GetStringAsync("/shop/hello");
            return condition();
        });

    private Task<WebNode> StartAsync(
        string setting,
        string address,
        string protocol = "http/protobuf"
    ) =>
        WebNode.StartAsync(
            w =>
                w.AddFunction(
                    "shop/hello",
                    (FunctionContext context) => context.Log(LogLevel.Information, "hello"),
                    f => f.Get()
                ),
            build: builder =>
            {
                builder.Logging.AddProvider(new Warnings(_warnings));
                builder.Configuration[setting] = address;
                builder.Configuration["OTEL_EXPORTER_OTLP_PROTOCOL"] = protocol;
                builder.Configuration["OTEL_METRIC_EXPORT_INTERVAL"] = "200";
                builder.Configuration["OTEL_BSP_SCHEDULE_DELAY"] = "200";
                builder.Configuration["OTEL_BLRP_SCHEDULE_DELAY"] = "200";
            }
        );

    private sealed class BrokenExporter(OtlpExporterOptions options) : OtlpMetricExporter(options)
    {
        public bool IsBroken { get; set; } = true;

        public override ExportResult Export(in Batch<Metric> metrics) =>
            IsBroken
                ? throw new MissingMethodException("a method is missing")
                : base.Export(metrics);
    }

    private sealed class Warnings(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (eventId.Id is LogId.ExportFailed or LogId.LokiRefused)
            {
                lines.Enqueue(formatter(state, exception));
            }
        }

        public void Dispose() { }
    }
}
