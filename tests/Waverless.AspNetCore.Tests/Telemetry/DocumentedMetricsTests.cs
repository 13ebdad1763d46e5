using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Nodes;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>docs/reference/metrics.md lists exactly the metrics that a node reports.</summary>
public sealed class DocumentedMetricsTests
{
    [Fact]
    public async Task Documented_metric_names_units_and_kinds_match_a_running_node()
    {
        var coarse = new ConcurrentQueue<string>();
        var published = new ConcurrentDictionary<(string, string, string, string), bool>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name.StartsWith("Waverless.", StringComparison.Ordinal))
            {
                var unit = instrument.Unit ?? "";
                if (
                    instrument
                    is Histogram<double> { Advice: null }
                        or Histogram<int> { Advice: null }
                )
                {
                    coarse.Enqueue(instrument.Name);
                }

                published[(instrument.Meter.Name, instrument.Name, unit, KindOf(instrument))] =
                    true;
            }
        };
        listener.Start();

        await using var loki = await Receiver.StartAsync();
        await using var cluster = await WebCluster.StartAsync(
            1,
            (WebCluster.KeepsData, "yes"),
            ("Waverless:Telemetry:Loki", loki.Address),
            ("Waverless:Limits:api:Concurrency", "1")
        );

        // The metric of outbound HTTP exists from the first app with http_out.
        cluster.ServicesOf(1).GetRequiredService<Wasm.Outbound.OutboundClient>();

        // The metrics of limits exist from the first use of a limit.
        var limiter = cluster.ServicesOf(1).GetRequiredService<Node>().Limiter;
        (
            await limiter.AcquireAsync(
                [new("api")],
                null,
                TimeSpan.Zero,
                TestContext.Current.CancellationToken
            )
        ).Permit?.Release();
        await Eventually.HoldsAsync(() => published.Count >= MetricsTable.Rows().Count());

        Assert.Equal(MetricsTable.Rows().Order(), published.Keys.Order());

        // Default histogram buckets start at 5, which is too coarse for seconds.
        Assert.Empty(coarse);
    }

    private static string KindOf(Instrument instrument)
    {
        var name = instrument.GetType().Name;
        return name.Contains("Histogram", StringComparison.Ordinal) ? "histogram"
            : name.Contains("Counter", StringComparison.Ordinal) ? "counter"
            : "gauge";
    }
}
