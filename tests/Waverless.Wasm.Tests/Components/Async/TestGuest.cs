using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Components.Async;

/// <summary>Builds an asynchronous component whose outer part can call its inner part.</summary>
/// <remarks>
/// Each part exports <c>run: async func(stream) -> u32</c>, and imports every built-in. The function
/// <c>$call</c> is the inner part's <c>run</c> for the outer part, and the host's <c>count</c> for the inner.
/// </remarks>
internal sealed class TestGuest
{
    /// <summary>The callback code that ends a task.</summary>
    internal const string Exit = "(i32.const 0)";

    /// <summary>Name, definition, number of parameters and result of each core import.</summary>
    internal static readonly (string Name, string Canon, int Parameters, string Result)[] Imports =
    [
        ("return", "task.return (result u32)", 1, ""),
        ("cancel", "task.cancel", 0, ""),
        ("get", "context.get i32 1", 0, "i32"),
        ("set", "context.set i32 1", 1, ""),
        ("hold", "backpressure.inc", 0, ""),
        ("release", "backpressure.dec", 0, ""),
        ("new-set", "waitable-set.new", 0, "i32"),
        ("poll", "waitable-set.poll cancellable (memory $memory)", 2, "i32"),
        ("drop-set", "waitable-set.drop", 1, ""),
        ("join", "waitable.join", 2, ""),
        ("cancel-call", "subtask.cancel async", 1, "i32"),
        ("drop-call", "subtask.drop", 1, ""),
        ("call", "lower (func $call) async (memory $memory)", 2, "i32"),
        ("sleep", "lower (func $host \"sleep\") async", 1, "i32"),
        ("source", "lower (func $host \"source\")", 1, "i32"),
        ("next", "lower (func $host \"next\") (memory $memory)", 1, ""),
        .. Channel("stream", parameters: 3),
        .. Channel("future", parameters: 2),
        ("wait", "waitable-set.wait (memory $memory)", 2, "i32"),
        ("yield", "thread.yield cancellable", 0, "i32"),
        ("call-now", "lower (func $call)", 1, "i32"),
        ("cancel-now", "subtask.cancel", 1, "i32"),
        ("read-now", "stream.read $stream (memory $memory)", 3, "i32"),
        ("write-now", "stream.write $stream (memory $memory)", 3, "i32"),
    ];

    private const int BlockingImports = 6;

    private const string Types = """
        (type $stream (stream u8)) (type $future (future string))
        (import "test:async/host@0.3.0" (instance $host
          (export "sleep" (func async (param "milliseconds" u32)))
          (export "source" (func (param "length" u32) (result (stream u8))))
          (export "count" (func async (param "bytes" (stream u8)) (result u32)))
          (export "next" (func (result (tuple u32 u32 u32 u32))))))
        """;

    /// <summary>Body of the outer part's <c>run</c>, whose parameter is a stream of 3 bytes.</summary>
    internal string Outer { get; init; } = "unreachable";

    internal string OuterCallback { get; init; } = "unreachable";

    internal string Inner { get; init; } = "unreachable";

    internal string InnerCallback { get; init; } = "unreachable";

    /// <summary>Further definitions of both modules.</summary>
    internal string Fields { get; init; } = "";

    /// <summary>Whether the parts import built-ins that block, which gives the inner one a stack.</summary>
    internal bool CanBlock { get; init; } = true;

    /// <summary>Implements <c>next</c>.</summary>
    internal Func<WitValue> Next { get; init; } = () => WitValue.Record(0, 0, 0, 0);

    internal string Text =>
        $"""
            (component {Types}
              {Part("$inner", Inner, InnerCallback)} {Part("$outer", Outer, OuterCallback)}
              (instance $inner (instantiate $inner
                (with "test:async/host@0.3.0" (instance $host)) (with "call" (func $host "count"))))
              (instance $outer (instantiate $outer
                (with "test:async/host@0.3.0" (instance $host)) (with "call" (func $inner "run"))))
              (export "test:async/guest@0.3.0" (instance $outer)))
            """;

    /// <summary>Returns the callback code that waits for a new set with one waitable.</summary>
    internal static string WaitFor(string waitable) =>
        $"""
            (call $join {waitable} (local.tee $set (call $new-set)))
            (i32.or (i32.shl (local.get $set) (i32.const 4)) (i32.const 2))
            """;

    /// <summary>Returns the handle in the result of an asynchronous call.</summary>
    internal static string HandleOf(string call) => $"(i32.shr_u {call} (i32.const 4))";

    /// <summary>Starts a sleep, and returns the callback code that waits for it.</summary>
    internal static string Sleep(int milliseconds) =>
        WaitFor(HandleOf($"(call $sleep (i32.const {milliseconds}))"));

    internal WitWorld CreateWorld()
    {
        var world = new WitWorld();
        world.Add("test:async/host@0.3", Declare);
        world.Add("test:async/guest@0.3", wit => wit.Export(new Entry()));
        return world;
    }

    internal Task<WasmApp> LoadAsync(TimeProvider? time = null) =>
        WasmApp.LoadAsync(
            Script.Assemble(Text),
            [WasmApp.Function("f", FunctionLimits.Default with { Memory = 16 << 20 })],
            options: new() { ComponentWorld = CreateWorld() },
            time: time
        );

    internal async Task<InvocationResult> RunAsync(TimeSpan? timeout = null)
    {
        await using var app = await LoadAsync();
        return await app.InvokeAsync("f", timeout: timeout);
    }

    private static (string, string, int, string)[] Channel(string kind, int parameters) =>
        [
            ($"new-{kind}", $"{kind}.new ${kind}", 0, "i64"),
            (
                $"read-{kind}",
                $"{kind}.read ${kind} async (memory $memory) (realloc $realloc)",
                parameters,
                "i32"
            ),
            ($"write-{kind}", $"{kind}.write ${kind} async (memory $memory)", parameters, "i32"),
            ($"cancel-read-{kind}", $"{kind}.cancel-read ${kind}", 1, "i32"),
            ($"cancel-write-{kind}", $"{kind}.cancel-write ${kind} async", 1, "i32"),
            ($"drop-reader-{kind}", $"{kind}.drop-readable ${kind}", 1, ""),
            ($"drop-writer-{kind}", $"{kind}.drop-writable ${kind}", 1, ""),
            ($"forward-{kind}", $"{kind}.forward ${kind}", 2, ""),
        ];

    private static WitValue Source(uint length)
    {
        var stream = new Channel();
        _ = WriteAsync();
        return WitValue.Own(stream);

        async HostTask<bool> WriteAsync()
        {
            // The largest length stands for a stream without an end.
            for (
                var left = length;
                left > 0 && await stream.WriteAsync("a"u8.ToArray().AsMemory());

            )
            {
                left -= length == uint.MaxValue ? 0U : 1U;
            }

            stream.Dispose();
            return true;
        }
    }

    private static async HostTask<WitValue> CountAsync(Channel stream)
    {
        var count = 0;
        while (await stream.ReadAsync(2) is { } bytes)
        {
            count += bytes.Span.Length;
        }

        return count;
    }

    /// <summary>The longest sleep stands for an operation that ignores its cancellation.</summary>
    private static async HostTask<WitValue> SleepAsync(
        GuestContext guest,
        uint milliseconds,
        CancellationToken ct
    )
    {
        var instant = Interfaces.MonotonicClockInterface.Now(guest) + (milliseconds * 1_000_000UL);
        return milliseconds == uint.MaxValue
            ? await new TaskCompletionSource<bool>().Task
            : await EventLoop.Current.Timers.WaitAsync(instant, ct);
    }

    private void Declare(WitInterface wit)
    {
        wit.AsyncFunction(
            "sleep",
            "async (u32)",
            (guest, values, ct) => SleepAsync(guest, values[0].U32, ct)
        );
        wit.AsyncFunction(
            "count",
            "async (stream<u8>) -> u32",
            (_, values, _) => CountAsync(values[0].As<Channel>())
        );
        wit.Function("source", "(u32) -> stream<u8>", (_, values) => Source(values[0].U32));
        wit.Function("next", "() -> tuple<u32, u32, u32, u32>", (_, _) => Next());
    }

    private string Part(string name, string run, string callback)
    {
        var imports = Imports[..^(CanBlock ? 0 : BlockingImports)];
        var declarations = imports.Select(one =>
            $"""
                (import "" "{one.Name}" (func ${one.Name}
                  (param{string.Concat(
                    Enumerable.Repeat(" i32", one.Parameters)
                )}) (result {one.Result})))
                """
        );
        return $"""
            (component {name} {Types}
              (import "call" (func $call async (param "bytes" $stream) (result u32)))
              {TestComponent.Libc(TestComponent.Allocate)}
              {string.Join(
                '\n',
                imports.Select(one => $"(canon {one.Canon} (core func $-{one.Name}))")
            )}
              (core module $main (import "libc" "memory" (memory 1)) {string.Join(
                '\n',
                declarations
            )} {Fields}
                (func (export "run") (param $bytes i32) (result i32) (local $set i32) (local $n i32) {run})
                (func (export "callback") (param $event i32) (param $handle i32) (param $payload i32)
                  (result i32) (local $set i32) {callback}))
              (core instance $main (instantiate $main (with "libc" (instance $libc)) (with "" (instance
                {string.Concat(
                imports.Select(one => $"(export \"{one.Name}\" (func $-{one.Name}))")
            )}))))
              (func (export "run") async (param "bytes" $stream) (result u32)
                (canon lift (core func $main "run") async (callback (core func $main "callback")))))
            """;
    }

    private sealed class Entry() : AsyncEntry("run", "async (stream<u8>) -> u32")
    {
        internal override int Rank(TriggerKind trigger) => 1;

        internal override async HostTask<InvocationResult> RunAsync(
            GuestContext guest,
            AsyncExport export
        )
        {
            var result = await export.CallAsync(Source(3));
            await EventLoop.Current.WhenIdle();
            return InvocationResult.Completed(Encoding.UTF8.GetBytes($"{result.U32}"));
        }
    }
}
