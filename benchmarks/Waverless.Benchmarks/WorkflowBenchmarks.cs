using BenchmarkDotNet.Attributes;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Benchmarks;

/// <summary>A workflow of 10 steps. Baseline: a chain of 10 messages.</summary>
[MemoryDiagnoser]
public class WorkflowBenchmarks
{
    /// <summary>Spreads the time to wake the thread that BenchmarkDotNet blocks on each task.</summary>
    private const int Repeats = 4;

    private readonly TemporaryFolder _data = new();
    private readonly StepChains _chains = new();
    private BenchmarkNode _node = null!;
    private IWorkflows _workflows = null!;
    private IKvStore _store = null!;

    [GlobalSetup]
    public async Task StartAsync()
    {
        _node = await BenchmarkNode.StartAsync(_data.At("node"), _chains.Add);
        _workflows = _node.Services.GetRequiredService<IWorkflows>();
        _store = _node.Store(StepChains.App);
    }

    [GlobalCleanup]
    public async Task StopAsync()
    {
        await _node.DisposeAsync();
        _data.Dispose();
    }

    [Benchmark(Baseline = true, OperationsPerInvoke = Repeats)]
    public async Task TenMessages()
    {
        for (var repeat = 0; repeat < Repeats; repeat++)
        {
            await _chains.RunMessagesAsync(_store);
        }
    }

    [Benchmark(OperationsPerInvoke = Repeats)]
    public async Task TenSteps()
    {
        for (var repeat = 0; repeat < Repeats; repeat++)
        {
            Check.That(await StepChains.RunWorkflowAsync(_workflows));
        }
    }
}
