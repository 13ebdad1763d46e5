using System.Collections.Frozen;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Contracts.Runtime;

/// <summary>
/// Tests for implementations of <see cref="IFunctionRuntime"/>. A derived class provides an app
/// with the functions <c>echo</c>, which returns its payload, <c>fail</c>, which fails, and
/// <c>spin</c>, which runs until its deadline has passed or its caller has disconnected.
/// </summary>
public abstract class FunctionRuntimeContract
{
    [Fact]
    public async Task A_runtime_recognizes_its_own_package_but_not_an_empty_package()
    {
        var (runtime, version) = Create();
        await using var loaded = await runtime.LoadAsync(version, default);
        Assert.Matches("^[a-z]+$", runtime.Name);
        Assert.True(runtime.Recognizes(version.Package));
        var files = FrozenDictionary<string, ReadOnlyMemory<byte>>.Empty;
        var manifest = version.Package.Manifest with { Name = "another-app" };
        Assert.False(runtime.Recognizes(new AppPackage(manifest, files, "empty")));
    }

    [Fact]
    public async Task An_echo_function_returns_its_payload()
    {
        await using var app = await LoadAsync();
        var result = await app.InvokeAsync("echo", Payload.FromText("hello"));
        Assert.Equal((InvocationStatus.Completed, "hello"), (result.Status, result.Text));
    }

    [Fact]
    public async Task A_failure_is_returned_as_a_result_and_the_next_invocation_succeeds()
    {
        await using var app = await LoadAsync();
        var result = await app.InvokeAsync("fail");
        Assert.False(result.IsCompleted);
        Assert.False(string.IsNullOrEmpty(result.Error));
        Assert.True((await app.InvokeAsync("echo", Payload.FromText("x"))).IsCompleted);
    }

    [Fact]
    public async Task The_deadline_ends_an_invocation()
    {
        await using var app = await LoadAsync();
        var result = await app.InvokeAsync("spin", timeout: TimeSpan.FromMilliseconds(30));
        Assert.Equal(InvocationStatus.TimedOut, result.Status);
    }

    [Fact]
    public async Task Cancelling_a_running_invocation_returns_Cancelled()
    {
        await using var app = await LoadAsync();
        using var caller = new CancellationTokenSource();
        var running = await app.BeginAsync("spin", caller.Token);
        await caller.CancelAsync();
        Assert.Equal(InvocationStatus.Cancelled, (await running).Status);
    }

    [Fact]
    public async Task Draining_waits_for_running_invocations()
    {
        await using var app = await LoadAsync();
        using var caller = new CancellationTokenSource();
        var running = await app.BeginAsync("spin", caller.Token);
        var drained = app.Loaded.DrainAsync(default).AsTask();
        Assert.False(drained.IsCompleted);
        await caller.CancelAsync();
        await running;
        await drained;
    }

    [Fact]
    public async Task Warming_does_not_change_the_response()
    {
        await using var app = await LoadAsync();
        await app.Loaded.WarmAsync(3, default);
        Assert.Equal("x", (await app.InvokeAsync("echo", Payload.FromText("x"))).Text);
    }

    [Fact]
    public async Task Trimming_does_not_change_the_response()
    {
        await using var app = await LoadAsync();
        await app.InvokeAsync("echo", Payload.FromText("x"));
        await app.Loaded.TrimAsync(0, default);
        Assert.Equal("x", (await app.InvokeAsync("echo", Payload.FromText("x"))).Text);
    }

    [Fact]
    public async Task Concurrent_invocations_each_return_their_own_result()
    {
        await using var app = await LoadAsync();
        var results = await Task.WhenAll(
            Enumerable
                .Range(0, 200)
                .Select(number =>
                    Task.Run(() => app.InvokeAsync("echo", Payload.FromText($"{number}")))
                )
        );
        Assert.Equal(
            Enumerable.Range(0, 200).Select(number => $"{number}"),
            results.Select(result => result.Text)
        );
    }

    /// <summary>Creates a runtime and the app described above.</summary>
    protected abstract (IFunctionRuntime Runtime, AppVersion Version) Create();

    /// <summary>
    /// Creates a host for one invocation. <paramref name="begun"/> is called at its start.
    /// </summary>
    protected abstract IInvocationHost NewHost(Action? begun = null);

    private async Task<App> LoadAsync()
    {
        var (runtime, version) = Create();
        return new App(this, version, await runtime.LoadAsync(version, default));
    }

    private sealed class App(
        FunctionRuntimeContract contract,
        AppVersion version,
        ILoadedApp loaded
    ) : IAsyncDisposable
    {
        internal ILoadedApp Loaded => loaded;

        internal async Task<InvocationResult> InvokeAsync(
            string function,
            Payload payload = default,
            TimeSpan? timeout = null,
            Action? begun = null,
            CancellationToken ct = default
        )
        {
            var manifest = version.Package.Manifest;
            var declared = manifest.Find(function)!;
            var call = new Invocation
            {
                Id = 1,
                Address = new FunctionAddress(manifest.Name, function),
                Function = declared,
                FunctionIndex = manifest.Functions.IndexOf(declared),
                Home = new PartitionId(manifest.Name, 0),
                Trigger = TriggerKind.Host,
                Payload = payload,
                Deadline = Deadline.After(TimeProvider.System, timeout ?? TimeSpan.FromMinutes(5)),
            };
            return await loaded.InvokeAsync(call, contract.NewHost(begun), ct);
        }

        /// <summary>Starts an invocation and waits until the function runs.</summary>
        internal async Task<Task<InvocationResult>> BeginAsync(
            string function,
            CancellationToken ct
        )
        {
            var begun = new TaskCompletionSource();
            var running = Task.Run(
                () => InvokeAsync(function, begun: begun.SetResult, ct: ct),
                CancellationToken.None
            );
            await Task.WhenAny(begun.Task, running);
            Assert.True(begun.Task.IsCompleted, $"{function} ended before it had started");
            return running;
        }

        public ValueTask DisposeAsync() => loaded.DisposeAsync();
    }
}
