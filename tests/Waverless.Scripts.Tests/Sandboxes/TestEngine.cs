using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Hosting.Threads;
using Waverless.Invocations;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Support;

namespace Waverless.Scripts.Sandboxes;

/// <summary>A small engine that does whatever a test asks, like a compromised engine.</summary>
internal sealed class TestEngine : IDisposable
{
    public const int Page = 65_536;

    public static readonly byte[] Wasm = Wat.Assemble(
        """
        (module
          (import "env" "host" (func $host (param i32) (result i32)))
          (import "env" "missing" (func $missing))
          (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
          (import "wasi_snapshot_preview1" "clock_time_get" (func $clock (param i32 i64 i32) (result i32)))
          (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
          (memory 2)
          (data (i32.const 100) "data")
          (table funcref (elem $double))
          (global $sp (export "__stack_pointer") (mut i32) (i32.const 65536))
          (global $hidden (mut i64) (i64.const 7))
          (func $double (param i32) (result i32) (i32.shl (local.get 0) (i32.const 1)))
          (func (export "fill") (param i32 i32 i32) (memory.fill (local.get 0) (local.get 1) (local.get 2)))
          (func (export "load") (param i32) (result i32) (i32.load8_u (local.get 0)))
          (func (export "grow") (param i32) (result i32) (memory.grow (local.get 0)))
          (func (export "swap") (param i64) (result i64)
            (global.get $hidden) (global.set $hidden (local.get 0)))
          (func (export "host") (param i32) (result i32) (call $host (local.get 0)))
          (func (export "random") (param i32 i32) (result i32) (call $random (local.get 0) (local.get 1)))
          (func (export "clock") (result i32) (call $clock (i32.const 0) (i64.const 0) (i32.const 0)))
          (func (export "write") (result i32)
            (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8)))
          (func (export "missing") (call $missing))
          (func (export "trap") unreachable)
          (func (export "loop") (loop (br 0)))
          (func (export "allocate")
            (loop (br_if 0 (i32.ge_s (memory.grow (i32.const 1)) (i32.const 0)))) unreachable)
          (func (export "allocate-all") (drop (memory.grow (i32.const 70000))) unreachable)
          (func (export "push") (loop
            (global.set $sp (i32.sub (global.get $sp) (i32.const 64)))
            (i32.store (global.get $sp) (i32.const 1)) (br 0)))
          (func $descend (export "descend") (param i32) (result i32)
            (if (result i32) (local.get 0)
              (then (call $descend (i32.sub (local.get 0) (i32.const 1))))
              (else (call $host (i32.const 0)))))
          (func $recurse (export "recurse") (call $recurse)))
        """
    );

    private TestEngine(ScriptOptions options, bool isPortable, int threads)
    {
        Threads = new(threads, permits: 1);
        Host = new(
            options,
            Clock,
            Threads,
            () => new(Clock, NullLogger.Instance),
            NullLogger.Instance
        )
        {
            IsPortable = isPortable,
        };
    }

    public static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ManualClock Clock { get; } = new();

    public GuestThreads Threads { get; }

    public SandboxHost Host { get; }

    public SandboxImage Image { get; private set; } = null!;

    public bool WasWarmed { get; private set; }

    public static async Task<TestEngine> StartAsync(
        ScriptOptions? options = null,
        bool isPortable = false,
        int pages = 3,
        int threads = 16,
        string key = ""
    )
    {
        var test = new TestEngine(options ?? new(), isPortable, threads);
        var imports = new SandboxImports().Add(
            "env",
            "host",
            "i:i",
            (sandbox, values) => values[0].I32 = ((Func<int, int>)sandbox.State!)(values[0].I32)
        );
        var engine = await test.Host.LoadEngineAsync("test", Wasm, imports, Ct);
        test.Image = await engine.GetImageAsync(
            $"{key} {pages}",
            sandbox =>
            {
                test.WasWarmed = sandbox.TryGrowTo(pages * Page);
                Call(sandbox, "fill", Page, 9, Page);
                return [42];
            },
            Ct
        );
        return test;
    }

    public static SandboxSettings Settings(string app = "app") =>
        new(app, 64 << 20, new(long.MaxValue), Ct);

    public static int Call(Sandbox sandbox, string function, params int[] arguments) =>
        sandbox.Call(sandbox.Engine.Function(function), arguments);

    public static Task<int> CallAsync(Sandbox sandbox, string function, params int[] arguments) =>
        sandbox.RunAsync(null, 0, _ => Call(sandbox, function, arguments)).AsTask();

    public static async Task<InvocationStatus> StatusAsync(Task call) =>
        (await Assert.ThrowsAsync<GuestFaultException>(() => call)).Status;

    public void Dispose()
    {
        Host.Dispose();
        Threads.Dispose();
    }

    internal sealed class ManualClock : TimeProvider
    {
        public long Now { get; set; }

        public override long GetTimestamp() => Now;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddSeconds(5);
    }
}
