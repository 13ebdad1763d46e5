using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.Running;

/// <summary>These tests run alone, because they count the threads and the memory of the process.</summary>
[CollectionDefinition(DisableParallelization = true)]
[Collection<HostileScriptTests>]
[ExpectsLog(LogId.FunctionThrew)]
public sealed class HostileScriptTests
{
    private const int Waiters = 1_000;

    private const string Manifest = """
        limits: {memory: 32MiB, timeout: 2m, concurrency: 1000}
        fns:
          loop: {rpc: , limits: {timeout: 150ms}}
          backtrack: {rpc: , limits: {timeout: 150ms}}
          chatter: {rpc: , limits: {timeout: 150ms}}
          spin: {rpc: , limits: {timeout: 150ms}, kvs: {mark: [get, set]}}
          allocate: {rpc: }
          recurse: {rpc: }
          remember: {rpc: }
          wait: {rpc: }
        """;

    private const string JavaScriptSource = """
        export function loop() { for (;;) try { for (;;); } catch {} }
        export const backtrack = () => /^(a+)+\1$/.test("a".repeat(60) + "!");
        export function chatter() { for (;;) console.log("x".repeat(1000)); }
        export async function spin(_, { store }) {
          await store.set("mark", 1);
          for (;;) await store.get("mark");
        }
        export function allocate() { for (const all = []; ; ) all.push(new Uint8Array(1 << 20).fill(1)); }
        export const recurse = () => 1 + recurse();
        let sum = 0;
        export const remember = (n) => Object.prototype.kept = (sum += n) + ({}.kept ?? 0);
        export const wait = async (n, { gate }) => n + (await gate());
        """;

    private const string CSharpSource = """
        using System.Text.RegularExpressions;
        public static class Rules
        {
            static int sum;
            public static void Loop() { while (true) try { while (true) { } } catch { } }
            public static bool Backtrack() => Regex.IsMatch(new string('a', 60) + "!", @"^(a+)+\1$");
            public static void Chatter() { while (true) Console.WriteLine(new string('x', 1000)); }
            public static async Task Spin(ScriptContext context)
            {
                await context.Store.SetAsync("mark", 1);
                while (true) await context.Store.GetAsync<int>("mark");
            }
            public static void Allocate()
            {
                for (List<byte[]> all = []; ; all[^1].AsSpan().Fill(1)) all.Add(new byte[1 << 20]);
            }
            public static int Recurse() => 1 + Recurse();
            public static int Remember(int n) => sum += n;
            public static async Task<int> Wait(int n, ScriptContext c) => n + await c.Grants.GateAsync();
        }
        """;

    private static readonly Dictionary<string, InvocationStatus> Expected = new()
    {
        ["loop"] = InvocationStatus.TimedOut,
        ["backtrack"] = InvocationStatus.TimedOut,
        ["chatter"] = InvocationStatus.TimedOut,
        ["spin"] = InvocationStatus.TimedOut,
        ["allocate"] = InvocationStatus.OutOfMemory,
        ["recurse"] = InvocationStatus.StackExhausted,
        ["remember"] = InvocationStatus.Completed,
    };

    private readonly TaskCompletionSource<int> _gate = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private int _waiting;

    [FullRunFact]
    public Task Hostile_JavaScript_ends_with_its_status_and_harms_no_other_call()
    {
        JavaScriptEngine.Require();
        return RunAsync(scripts => scripts.AddJavaScript(), ("app.js", JavaScriptSource));
    }

    [DeepRunFact]
    public Task Hostile_CSharp_ends_with_its_status_and_harms_no_other_call() =>
        RunAsync(scripts => scripts.AddCSharp(), ("app.cs", CSharpSource));

    private static async Task RunBesideGoodCallsAsync(ScriptTestHost host)
    {
        var hostile = Task.WhenAll(
            Expected.Select(async one =>
            {
                var result = await host.InvokeAsync(
                    $"bad/{one.Key}",
                    one.Key == "remember" ? "1" : null
                );
                Assert.True(
                    result.Status == one.Value,
                    $"{one.Key}: {result.Status}: {result.Error}"
                );
            })
        );
        for (var n = 1; n < 10 || !hostile.IsCompleted; n++)
        {
            Assert.Equal($"{n}", await host.CallAsync("good/remember", $"{n}"));
            Assert.Equal($"{n}", await host.CallAsync("bad/remember", $"{n}"));
            await Task.Delay(1, TestContext.Current.CancellationToken);
        }

        await hostile;
    }

    private static long MeasureMemory()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return Environment.WorkingSet;
    }

    private async Task RunAsync(
        Func<ScriptsBuilder, ScriptsBuilder> language,
        (string, string) file
    )
    {
        await using var host = await ScriptTestHost.StartAsync(scripts =>
            language(scripts)
                .Configure(options => options.SandboxBytesMax = 64L << 30)
                .Grant(
                    "gate",
                    () =>
                    {
                        Interlocked.Increment(ref _waiting);
                        return _gate.Task;
                    }
                )
        );
        await host.DeployAsync("good", Manifest, file);
        await host.DeployAsync("bad", Manifest, file);

        await RunBesideGoodCallsAsync(host);
        var before = MeasureMemory();
        await RunBesideGoodCallsAsync(host);
        var filled = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => host.InvokeAsync("bad/allocate"))
        );

        // Nine calls have filled 32 MiB each.
        Assert.All(filled, result => Assert.Equal(InvocationStatus.OutOfMemory, result.Status));
        await Eventually.ReadAsync(
            () => Task.FromResult(MeasureMemory() - before),
            grown => grown < 64 << 20
        );
        Assert.InRange(host.Lines.Sum(line => line.Length), 0, 3 << 20);
        Assert.Null(
            await host.Store("bad").GetAsync("mark", TestContext.Current.CancellationToken)
        );

        await WaitWithoutThreadsAsync(host);

        await host.Apps.RemoveAsync("good", ct: TestContext.Current.CancellationToken);
        await host.Apps.RemoveAsync("bad", ct: TestContext.Current.CancellationToken);
        var budget = host.Services.GetRequiredService<SandboxHost>().Budget;
        Assert.Equal((0, 0), (budget.Count, budget.Bytes));
        await Eventually.HoldsAsync(() =>
            host.Services.GetRequiredService<ScriptRuntime>().Cache.Bytes == 0
        );
    }

    private async Task WaitWithoutThreadsAsync(ScriptTestHost host)
    {
        // A call needs a thread until it waits. On a slow machine, one burst would start a thread for each.
        List<Task<string>> calls = [];
        foreach (var group in Enumerable.Range(0, Waiters).Chunk(100))
        {
            calls.AddRange(group.Select(n => host.CallAsync("good/wait", $"{n}")));
            await Eventually.HoldsAsync(
                () =>
                    Volatile.Read(ref _waiting) == calls.Count
                    || calls.Exists(call => call.IsCompleted),
                () => $"{_waiting} calls wait."
            );
        }

        // The threads of the bursts end some time after they have become idle.
        var threads = 0;
        await Eventually.HoldsAsync(
            () =>
            {
                using var process = System.Diagnostics.Process.GetCurrentProcess();
                threads = process.Threads.Count;
                return threads <= Waiters / 2;
            },
            () => $"The process has {threads} threads."
        );
        Assert.Equal("1", await host.CallAsync("bad/remember", "1"));

        _gate.SetResult(1);

        Assert.Equal(Enumerable.Range(1, Waiters).Select(n => $"{n}"), await Task.WhenAll(calls));
    }
}
