using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Simulation;

namespace Waverless.Scheduling.Warming;

/// <summary>Simulates a runtime whose apps need 300 ms to start and use 100 bytes.</summary>
internal sealed class WarmSim(SimLoop loop) : IUsageStore
{
    public AppTraits Traits { get; set; } = new(InstanceKind.Shared, false, CommitMode.Atomic);

    /// <summary>Apps whose invocations have waited for a start.</summary>
    public List<string> Cold { get; } = [];

    public List<string> Ran { get; } = [];

    public List<(uint Node, string App, int Instances)> Warmed { get; } = [];

    public HashSet<(uint Node, string App)> Running { get; } = [];

    /// <summary>The app that does not start in advance.</summary>
    public string? Broken { get; set; }

    public byte[]? Content { get; set; }

    public bool IsFull { get; set; }

    public string Location => "memory";

    public byte[]? Read() => Content;

    public void Write(byte[] content) => Content = IsFull ? throw new IOException("full") : content;

    public void Install(ScriptedRuntime runtime, uint node) =>
        runtime.Wrap = (name, inner) => new SlowApp(this, loop, (node, name), inner);

    /// <summary>Adds the function "run", which works for 400 ms and then sends messages.</summary>
    public TestApp Step(
        TestApp app,
        string? next = null,
        int messages = 1,
        MessageOptions? options = null
    ) =>
        app.Function(
            "run",
            f => (next is null ? f : f.Sends($"{next}/run")).Rpc().OnMessage(),
            async call =>
            {
                await loop.DelayAsync(0.4);
                for (var i = 0; next is not null && i < messages; i++)
                {
                    await call.CommitAsync(
                        new KvBatch().Enqueue($"{next}/run", "x"u8, options ?? new())
                    );
                }
            }
        );

    private sealed class SlowApp(
        WarmSim sim,
        SimLoop loop,
        (uint Node, string App) id,
        ILoadedApp inner
    ) : ILoadedApp, IWarmableApp
    {
        public AppTraits Traits => sim.Traits;

        public bool IsWarm => sim.Running.Contains(id);

        public long MemoryBytes => 100;

        public async ValueTask WarmAsync(int instances, CancellationToken ct)
        {
            sim.Warmed.Add((id.Node, id.App, instances));
            if (!IsWarm && sim.Broken != id.App)
            {
                await StartNowAsync();
            }
        }

        public ValueTask TrimAsync(int instances, CancellationToken ct) =>
            instances == 0 ? DisposeAsync() : default;

        public async ValueTask<InvocationResult> InvokeAsync(
            Invocation call,
            IInvocationHost host,
            CancellationToken ct
        )
        {
            if (!IsWarm)
            {
                sim.Cold.Add(id.App);
                await StartNowAsync();
            }

            sim.Ran.Add(id.App);
            return await inner.InvokeAsync(call, host, ct);
        }

        public ValueTask DrainAsync(CancellationToken ct) => default;

        public ValueTask DisposeAsync()
        {
            sim.Running.Remove(id);
            return default;
        }

        private async Task StartNowAsync()
        {
            await loop.DelayAsync(0.3);
            sim.Running.Add(id);
        }
    }
}
