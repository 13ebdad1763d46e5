using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Hosting;
using Waverless.Nodes;
using Waverless.Scripts;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>docs/reference/metrics.md lists exactly the metrics that a node reports.</summary>
public sealed class DocumentedMetricsTests
{
    [Fact]
    public Task Documented_metric_names_units_and_kinds_match_a_running_node() =>
        CompareAsync(
            _ => { },
            MetricsTable
                .Rows()
                .Where(row => !row.Name.StartsWith("waverless.script.", StringComparison.Ordinal))
        );

    [Fact]
    public Task A_node_with_scripts_adds_their_documented_metrics() =>
        CompareAsync(JavaScriptEngine.AddOrSkip(), MetricsTable.Rows());

    private static async Task CompareAsync(
        Action<IWaverlessBuilder> configure,
        IEnumerable<(string, string Name, string, string)> rows
    )
    {
        // The metric of entity tables needs PostgreSQL.
        var documented = rows.Where(row => row.Name != "waverless.entity_table.lag")
            .Order()
            .ToArray();
        await using var loki = await Receiver.StartAsync();
        await using var cluster = await WebCluster.StartAsync(
            1,
            waverless => configure(waverless.AddLimit("api", limit => limit.Concurrency(1))),
            (WebCluster.KeepsData, "yes"),
            ("Waverless:Telemetry:Loki", loki.Address)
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

        // A listener also sees the nodes of tests that run at the same time.
        var meters = cluster.ServicesOf(1).GetRequiredService<IMeterFactory>();
        var published = new ConcurrentDictionary<(string, string, string, string), Instrument>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            var meter = instrument.Meter;
            if (
                meter.Scope == meters
                && meter.Name.StartsWith("Waverless.", StringComparison.Ordinal)
            )
            {
                published[
                    (meter.Name, instrument.Name, instrument.Unit ?? "", KindOf(instrument))
                ] = instrument;
            }
        };
        listener.Start();
        await Eventually.HoldsAsync(() => published.Count >= documented.Length);

        Assert.Equal(documented, published.Keys.Order());

        // Default histogram buckets start at 5, which is too coarse for seconds.
        Assert.DoesNotContain(
            published.Values,
            instrument =>
                instrument is Histogram<double> { Advice: null } or Histogram<int> { Advice: null }
        );
    }

    private static string KindOf(Instrument instrument)
    {
        var name = instrument.GetType().Name;
        return name.Contains("Histogram", StringComparison.Ordinal) ? "histogram"
            : name.Contains("Counter", StringComparison.Ordinal) ? "counter"
            : "gauge";
    }
}
