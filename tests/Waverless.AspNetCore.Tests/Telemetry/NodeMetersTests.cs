using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Metrics;
using Waverless.AspNetCore.Hosts;
using Waverless.Diagnostics;
using Waverless.Telemetry;
using Waverless.Telemetry.Metrics;

namespace Waverless.AspNetCore.Telemetry;

public sealed class NodeMetersTests
{
    [Fact]
    public async Task Series_above_the_limit_are_merged_into_one()
    {
        await using var node = await WebNode.StartAsync(w => w.AddFunction("app/say", () => "hi"));
        var exported = new List<MetricSnapshot>();
        using var meters = NodeMeters
            .CreateBuilder(node.Services, new TelemetryOptions())
            .AddInMemoryExporter(exported)
            .Build();
        var counter = node
            .Services.GetRequiredService<IMeterFactory>()
            .Create("Waverless.Tests")
            .CreateCounter<long>(WaverlessTelemetry.Invocations);

        for (var i = 0; i < NodeMeters.SeriesMax + 500; i++)
        {
            counter.Add(1, new KeyValuePair<string, object?>("function", i));
        }

        meters.ForceFlush();
        var points = exported.Single(metric => metric.MeterName == "Waverless.Tests").MetricPoints;
        Assert.InRange(points.Count, NodeMeters.SeriesMax, NodeMeters.SeriesMax + 1);
        Assert.Equal(NodeMeters.SeriesMax + 500, points.Sum(point => point.GetSumLong()));
    }
}
