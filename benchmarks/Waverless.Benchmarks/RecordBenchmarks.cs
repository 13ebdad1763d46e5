using BenchmarkDotNet.Attributes;
using Waverless.Apps;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Warming;

namespace Waverless.Benchmarks;

/// <summary>Overhead of the statistics that a node records for each invocation.</summary>
[MemoryDiagnoser]
public class RecordBenchmarks
{
    private readonly FunctionStatisticsTable _table = new(TimeProvider.System);
    private readonly AppWarmth _warmth = new();
    private FunctionProfile _profile = null!;
    private long _value;

    [GlobalSetup]
    public void Setup()
    {
        _profile = _table.Of(new FunctionAddress("app", "function"))!;
        _warmth.OnPrewarmed(4);
        for (var i = 1ul; i <= 4; i++)
        {
            _profile.RecordTrigger(i, 1, 1);
        }
    }

    /// <summary>Records everything for one invocation that uses keys.</summary>
    [Benchmark(Baseline = true)]
    public void Run()
    {
        _value = (_value * 5) & 0xFFFF | 1;
        _warmth.OnStarted(1);
        _profile.Record(Measure.Run, _value);
        _profile.Record(Measure.Payload, 64);
        _profile.Record(Measure.RoundTrips, 2);
        _profile.Record(Measure.Read, _value);
        _profile.Record(Measure.Written, 512);
    }

    /// <summary>Records that a function has triggered another one.</summary>
    [Benchmark]
    public void SetOff() => _profile.RecordTrigger(4, 1, 77);

    /// <summary>For comparison: reading the clock, which each invocation does twice.</summary>
    [Benchmark]
    public long Clock() => TimeProvider.System.GetTimestamp();
}
