using System.Diagnostics;
using System.Globalization;
using Harness.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Scorecard.Children;
using Waverless.Invocations;

namespace Scorecard.Rows;

/// <summary>The threads of a process in which 10,000 WASI 0.3 guests wait for one second.</summary>
internal sealed class WaitingGuestsRow : IRow
{
    private const int Count = 10_000;

    private const string Manifest = """
        fns:
          wait:
            rpc:
            limits: {concurrency: 10000}
        """;

    // The memory is small enough for all guests to fit into their app's share, so that all wait at once.
    private const string Guest = """
        (component
          (import "wasi:clocks/monotonic-clock@0.3.0"
            (instance $clock (export "wait-for" (func async (param "how-long" u64)))))
          (canon lower (func $clock "wait-for") async (core func $wait))
          (canon waitable-set.new (core func $new))
          (canon waitable.join (core func $join))
          (canon task.return (result (result)) (core func $return))
          (core module $main
            (import "" "wait" (func $wait (param i64) (result i32)))
            (import "" "new" (func $new (result i32)))
            (import "" "join" (func $join (param i32 i32)))
            (import "" "return" (func $return (param i32)))
            (memory 4)
            (data (i32.const 65536) "data")
            (func (export "run") (result i32) (local $set i32)
              (i32.store (i32.const 65532) (i32.const 1))
              (call $join (i32.shr_u (call $wait (i64.const 1000000000)) (i32.const 4))
                (local.tee $set (call $new)))
              (i32.or (i32.shl (local.get $set) (i32.const 4)) (i32.const 2)))
            (func (export "callback") (param i32 i32 i32) (result i32)
              (call $return (i32.const 0)) (i32.const 0)))
          (core instance $main (instantiate $main (with "" (instance (export "wait" (func $wait))
            (export "new" (func $new)) (export "join" (func $join)) (export "return" (func $return))))))
          (func $run async (result (result))
            (canon lift (core func $main "run") async (callback (core func $main "callback"))))
          (instance $run (export "run" (func $run)))
          (export "wasi:cli/run@0.3.0" (instance $run)))
        """;

    public string Name => "guest-waiting";

    /// <summary>Prints the threads when idle and at most, the failed calls, milliseconds and MiB.</summary>
    public static async Task<int> RunChildAsync(string folder)
    {
        var app = Directory.CreateDirectory(Path.Combine(folder, "sleeper")).FullName;
        await File.WriteAllTextAsync(Path.Combine(app, "app.yaml"), Manifest);
        await File.WriteAllBytesAsync(
            Path.Combine(app, "app.wasm"),
            Wasmtime.Module.ConvertText(Guest)
        );
        await using var node = await BenchmarkNode.StartAsync(
            Path.Combine(folder, "node"),
            waverless =>
                waverless.AddApps(app).Configure(options => options.WasmInstancesMax = 10_000)
        );
        var request = new InvocationRequest("sleeper/wait", default(Payload));
        async Task<bool> CallAsync() => (await node.Invoker.InvokeAsync(request)).IsCompleted;

        await CallAsync();
        var idle = CountThreads();
        var memory = Environment.WorkingSet;
        var watch = Stopwatch.StartNew();
        var calls = Task.Run(() =>
            Task.WhenAll(Enumerable.Range(0, Count).Select(_ => CallAsync()))
        );
        var threadsMax = idle;
        var memoryMax = memory;
        while (!calls.IsCompleted)
        {
            await Task.Delay(10);
            threadsMax = Math.Max(threadsMax, CountThreads());
            memoryMax = Math.Max(memoryMax, Environment.WorkingSet);
        }

        var failed = (await calls).Count(isCompleted => !isCompleted);
        Console.WriteLine(
            $"{idle} {threadsMax} {failed} {watch.ElapsedMilliseconds} {(memoryMax - memory) >> 20}"
        );
        return 0;
    }

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        using var child = Child.Start("sleepers", data.At("child"));
        var figures = Array.ConvertAll(
            (await child.ReadLineAsync())!.Split(' '),
            text => int.Parse(text, CultureInfo.InvariantCulture)
        );
        await child.StopAsync();
        var (idle, threads) = (figures[0], figures[1]);
        return
        [
            new Line(
                "10,000 guests that wait for 1 s",
                "threads",
                threads,
                idle,
                (double)threads / idle,
                Bar.AtMost(idle + 10),
                $"the idle node; all calls took {figures[3]} ms and {figures[4]} MiB",
                figures[2]
            )
            {
                Settings = "WasmInstancesMax and concurrency 10,000",
            },
        ];
    }

    private static int CountThreads() => Directory.GetDirectories("/proc/self/task").Length;
}
