using System.Text;
using BenchmarkDotNet.Attributes;
using BenchmarkDotNet.Configs;
using Harness.Nodes;
using Harness.Wasm;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;

namespace Waverless.Benchmarks;

/// <summary>
/// A call through <see cref="IFunctionInvoker"/>. Baseline: the same code without a node.
/// </summary>
[MemoryDiagnoser, GroupBenchmarksBy(BenchmarkLogicalGroupRule.ByCategory)]
public class InvocationBenchmarks
{
    private readonly InvocationRequest _wasm = new(Guest.Address);
    private readonly InvocationRequest _delegate = new("hello/greet", Payload.FromText("bob"));
    private readonly Func<string, string> _greet = name => $"hello {name}";
    private readonly TemporaryFolder _data = new();
    private BenchmarkNode _node = null!;
    private IFunctionInvoker _invoker = null!;
    private RawEngine _engine = null!;
    private RawModule _module = null!;

    [GlobalSetup]
    public async Task StartAsync()
    {
        _node = await BenchmarkNode.StartAsync(
            _data.At("node"),
            waverless => waverless.AddApps(Guest.Folder).AddFunction("hello/greet", _greet)
        );
        _invoker = _node.Invoker;
        _engine = new RawEngine();
        _module = RawModule.Compile(_engine, Guest.Wasm, Guest.Export);
    }

    [GlobalCleanup]
    public async Task StopAsync()
    {
        _module.Dispose();
        _engine.Dispose();
        await _node.DisposeAsync();
        _data.Dispose();
    }

    [Benchmark(Baseline = true), BenchmarkCategory("WebAssembly")]
    public void RawFreshInstance() => Check.That(Guest.RunRaw(_module));

    [Benchmark, BenchmarkCategory("WebAssembly")]
    public async ValueTask FreshWasm() =>
        Check.That(Guest.IsRight(await _invoker.InvokeAsync(_wasm)));

    [Benchmark(Baseline = true), BenchmarkCategory(".NET")]
    public void DirectCall()
    {
        var body = Encoding.UTF8.GetBytes(_greet(Encoding.UTF8.GetString("bob"u8)));
        Check.That("hello bob"u8.SequenceEqual(body));
    }

    [Benchmark, BenchmarkCategory(".NET")]
    public async ValueTask Delegate()
    {
        var result = await _invoker.InvokeAsync(_delegate);
        Check.That("hello bob"u8.SequenceEqual(result.Body.Span));
    }
}
