using System.Text.Json;
using Waverless.Cli.Nodes;
using Waverless.Experiments.Costs;

namespace Waverless.Cli.Bench;

/// <summary>
/// Reads the CPU and memory usage that the nodes of a cluster report. The processor time between two
/// reads is calculated from the reported CPU load.
/// </summary>
internal sealed class NodeUsage(NodeClient node, TimeProvider time) : IUsageSource
{
    private long _sampledAt = time.GetTimestamp();
    private double _cpuSeconds;

    public async ValueTask<Usage?> ReadAsync(CancellationToken ct)
    {
        JsonElement response;
        try
        {
            response = await node.GetAsync("nodes", QueryText.None, ct);
        }
        catch (ToolException)
        {
            // Some API keys do not allow the request.
            return null;
        }

        var now = time.GetTimestamp();
        var passed = time.GetElapsedTime(_sampledAt, now).TotalSeconds;
        _sampledAt = now;
        var memory = 0.0;
        foreach (var one in response.List("nodes"))
        {
            if (
                one.Number("cpu") is not { } share
                || one.Number("processors") is not { } processors
                || one.Number("memoryBytes") is not { } bytes
            )
            {
                return null;
            }

            _cpuSeconds += share * processors * passed;
            memory += bytes;
        }

        return new Usage(_cpuSeconds, memory);
    }
}
