using BenchmarkDotNet.Attributes;

namespace Waverless.Benchmarks;

/// <summary>Compares the schedulers for one cluster size of <see cref="PickBenchmarks"/>.</summary>
[MemoryDiagnoser]
public class SchedulingBenchmarks
{
    private const int Nodes = 64;
    private readonly PickBenchmarks _random = Create("random");
    private readonly PickBenchmarks _leastLoaded = Create("least-loaded");
    private readonly PickBenchmarks _straw2 = Create("straw2");
    private readonly PickBenchmarks _adaptive = Create("adaptive");

    [Benchmark(Baseline = true)]
    public void Random() => Pick(_random);

    [Benchmark]
    public void LeastLoaded() => Pick(_leastLoaded);

    [Benchmark]
    public void Straw2() => Pick(_straw2);

    [Benchmark]
    public void Adaptive() => Pick(_adaptive);

    private static void Pick(PickBenchmarks cluster) =>
        Check.That(cluster.Pick() is { Value: >= 1 and <= Nodes });

    private static PickBenchmarks Create(string scheduler)
    {
        var cluster = new PickBenchmarks { Nodes = Nodes, Scheduler = scheduler };
        cluster.Setup();
        return cluster;
    }
}
