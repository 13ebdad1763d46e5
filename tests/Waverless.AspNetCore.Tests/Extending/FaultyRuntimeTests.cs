using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Hosting.Extending;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Scheduling;
using static Waverless.AspNetCore.Extending.OwnRuntime;

namespace Waverless.AspNetCore.Extending;

public sealed class FaultyRuntimeTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(100);

    private readonly TaskCompletionSource _release = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    [Fact]
    [ExpectsLog(LogId.ExtensionFailed)]
    public async Task An_exception_fails_only_its_invocation_and_shows_in_health()
    {
        var runtime = new OwnRuntime
        {
            Run = async (call, host) =>
            {
                await host.CommitAsync(
                    new KvBatch().Set(call.Payload.Bytes.FirstSpan, "x"u8),
                    default
                );
                throw new IOException("broken");
            },
            Unload = () => throw new IOException(),
        };
        await using var node = await runtime.ServeAsync();

        Assert.Equal(
            InvocationStatus.PermissionDenied,
            (await CallAsync(node.Services, "f", Payload.FromText("other"))).Status
        );
        Assert.Empty(HealthOf(node.Services));
        Assert.Contains(
            "broken",
            (await CallAsync(node.Services, "f", Payload.FromText("k"))).Error
        );
        Assert.Contains("The runtime 'own' failed", HealthOf(node.Services));
        Assert.Null(await node.Services.GetRequiredKeyedService<IKvStore>("app").GetTextAsync("k"));
    }

    [FullRunTheory]
    [InlineData(false, GuardedApp.AbandonedMax)]
    [InlineData(true, GuardedApp.BlockedMax)]
    [ExpectsLog(LogId.FunctionAbandoned)]
    public async Task Runs_that_hang_time_out_are_limited_and_write_nothing(bool blocks, int limit)
    {
        var started = 0;
        var runtime = new OwnRuntime
        {
            Traits = new(InstanceKind.Owned, blocks, CommitMode.Immediate),
            Run = (_, host) => blocks ? new(host.Wait(HangAsync(host))) : HangAsync(host),
        };
        await using var node = await runtime.ServeAsync("limits: {concurrency: 1024}\n" + Manifest);

        while (Volatile.Read(ref started) < limit)
        {
            var results = await Task.WhenAll(
                Enumerable.Range(0, limit).Select(_ => CallAsync(node.Services, timeout: Short))
            );
            Assert.All(
                results,
                result =>
                    Assert.True(
                        result.Status is InvocationStatus.TimedOut or InvocationStatus.Overloaded
                    )
            );
        }

        await Eventually.HoldsAsync(() => HealthOf(node.Services).Contains("still running"));
        runtime.Run = (_, _) => new(Say("ok"));
        await Eventually.ReadAsync(
            () => CallAsync(node.Services),
            result => result.Status == InvocationStatus.Overloaded
        );
        _release.SetResult();
        await Eventually.HoldsAsync(() => HealthOf(node.Services).Length == 0);
        await Eventually.ReadAsync(() => CallAsync(node.Services), result => result.IsCompleted);
        Assert.Null(await node.Services.GetRequiredKeyedService<IKvStore>("app").GetTextAsync("k"));

        async ValueTask<InvocationResult> HangAsync(IInvocationHost host)
        {
            Interlocked.Increment(ref started);
            await _release.Task;
            await host.CommitAsync(new KvBatch().Set("k", "late"u8), default);
            return Say("late");
        }
    }

    [FullRunFact]
    [ExpectsLog(LogId.FunctionAbandoned, LogId.FunctionOverdue, LogId.EventFailed)]
    public async Task A_direct_request_that_hangs_times_out_and_an_event_is_overdue()
    {
        var runtime = new OwnRuntime
        {
            Traits = Usual with { ServesHttp = true },
            Run = async (_, _) =>
            {
                await _release.Task;
                return Say("late");
            },
        };
        await using var node = await runtime.ServeAsync(
            "limits: {timeout: 500ms}\nfns: {f: {http.get: {call: direct}}, g: {messages: }}"
        );

        await node
            .Services.GetRequiredKeyedService<IKvStore>("app")
            .CommitAsync(new KvBatch().Enqueue("g", "x"u8));
        using var response = await node.Client.GetAsync("/app/f");

        Assert.Equal(504, (int)response.StatusCode);
        await Eventually.HoldsAsync(() => node.Services.GetRequiredService<Node>().Overdue.Any());
        _release.SetResult();
    }

    [Fact]
    public async Task A_warmable_app_stays_warmable_and_its_exceptions_are_reported()
    {
        var parts = new GuardParts(TimeProvider.System, new(), NullLogger.Instance);
        var version = new AppVersion(AppPackageReader.FromZip(Package(), "app"), null);

        await using var app = await new GuardedRuntime(new Warmable(), parts, 1).LoadAsync(
            version,
            default
        );

        Assert.True(app is IWarmableApp { IsWarm: true, MemoryBytes: 0 });
        Assert.Contains("MemoryBytes threw", Assert.Single(parts.Health.Failing).Reason);
    }

    [Fact]
    public async Task A_load_that_hangs_is_rejected_and_its_late_result_is_unloaded()
    {
        var parts = new GuardParts(TimeProvider.System, new(), NullLogger.Instance);
        var own = new OwnRuntime
        {
            Load = _ => _release.Task,
            Unload = () => new TaskCompletionSource().Task,
        };
        var runtime = new GuardedRuntime(own, parts, 1)
        {
            LoadTimeout = Short,
            UnloadTimeout = Short,
        };
        var version = new AppVersion(AppPackageReader.FromZip(Package(), "app"), null);

        var rejected = await Assert.ThrowsAsync<AppRejectedException>(() =>
            runtime.LoadAsync(version, default).AsTask()
        );
        _release.SetResult();

        Assert.Contains("did not end within", rejected.Message);
        await Eventually.HoldsAsync(() =>
            parts.Health.Failing.Any(work => work.Reason.Contains("DisposeAsync"))
        );
    }

    private sealed class Warmable : IFunctionRuntime, ILoadedApp, IWarmableApp
    {
        public string Name => "warmable";

        public AppTraits Traits => Usual;

        public bool IsWarm => true;

        public long MemoryBytes => throw new InvalidOperationException();

        public ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct) =>
            new(this);

        public ValueTask<InvocationResult> InvokeAsync(
            Invocation call,
            IInvocationHost host,
            CancellationToken ct
        ) => new(Say("ok"));

        public ValueTask DrainAsync(CancellationToken ct) => default;

        public ValueTask DisposeAsync() => default;
    }
}
