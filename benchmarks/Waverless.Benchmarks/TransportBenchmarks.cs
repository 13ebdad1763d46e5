using System.Net.Quic;
using BenchmarkDotNet.Attributes;
using Scorecard.Rows;
using Waverless.Transport;

namespace Waverless.Benchmarks;

/// <summary>An empty request to another node. Baseline: an echo on the plain channel.</summary>
[MemoryDiagnoser]
public class TransportBenchmarks
{
    /// <summary>Spreads the time to wake the thread that BenchmarkDotNet blocks on each task.</summary>
    private const int Repeats = 20;

    /// <summary>Length of the frame of an empty request.</summary>
    private const int FrameBytes = 16;

    private readonly byte[] _sent = new byte[FrameBytes];
    private readonly byte[] _received = new byte[FrameBytes];
    private TransportPair _pair = null!;
    private RawPair _raw = null!;

    public static IEnumerable<TransportKind> Kinds =>
        QuicListener.IsSupported ? [TransportKind.Tcp, TransportKind.Quic] : [TransportKind.Tcp];

    [ParamsSource(nameof(Kinds))]
    public TransportKind Kind { get; set; }

    [GlobalSetup]
    public async Task StartAsync()
    {
        _pair = await TransportPair.StartAsync(Kind);
        _raw = await RawPair.StartAsync(Kind, isEcho: true);
    }

    [GlobalCleanup]
    public async Task StopAsync()
    {
        await _raw.DisposeAsync();
        await _pair.DisposeAsync();
    }

    [Benchmark(Baseline = true, OperationsPerInvoke = Repeats)]
    public async Task RawEcho()
    {
        for (var repeat = 0; repeat < Repeats; repeat++)
        {
            _sent[0]++;
            await _raw.Channel.WriteAsync(_sent, default);
            await _raw.Channel.ReadExactlyAsync(_received, default);
            Check.That(_received[0] == _sent[0]);
        }
    }

    [Benchmark(OperationsPerInvoke = Repeats)]
    public async Task Request()
    {
        for (var repeat = 0; repeat < Repeats; repeat++)
        {
            Check.That(await _pair.AskAsync() == 0);
        }
    }
}
