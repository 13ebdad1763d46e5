using System.Diagnostics.Metrics;
using Waverless.Cluster.Moves;

namespace Waverless.Cluster.Loads;

/// <summary>Publishes the load that the workers have reported as metrics of a master.</summary>
internal static class WorkerMetrics
{
    public static void Observe(IMeterFactory meters, Func<ClusterSnapshot> cluster)
    {
        var meter = meters.Create(MoveTelemetry.MeterName);
        void Gauge(string name, string unit, string description, Func<NodeView, double> read) =>
            meter.CreateObservableGauge(
                name,
                () =>
                    cluster()
                        .Nodes.Select(node => new Measurement<double>(
                            read(node),
                            new KeyValuePair<string, object?>("worker", $"{node.Id}")
                        )),
                unit,
                description
            );

        Gauge(
            "waverless.cluster.worker.cpu.utilization",
            "1",
            "Processor usage of each worker, from 0 to 1.",
            node => node.Cpu
        );
        Gauge(
            "waverless.cluster.worker.memory.utilization",
            "1",
            "Used share of the memory of each worker, from 0 to 1.",
            node => node.Memory
        );
        Gauge(
            "waverless.cluster.worker.active",
            "{invocation}",
            "Running invocations of each worker.",
            node => node.Active
        );
        Gauge(
            "waverless.cluster.worker.queued",
            "{invocation}",
            "Waiting invocations and events of each worker.",
            node => node.Queued
        );
    }
}
