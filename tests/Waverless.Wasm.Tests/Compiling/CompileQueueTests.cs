using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Waverless.Invocations;
using Waverless.Runtime;

namespace Waverless.Wasm.Compiling;

public sealed class CompileQueueTests : IDisposable
{
    private const int Large = CompileQueue.LargeBytes;

    private readonly FakeTimeProvider _time = new();
    private readonly SemaphoreSlim _started = new(0);
    private readonly SemaphoreSlim _finish = new(0);
    private readonly CompileQueue _queue;
    private readonly CancellationToken _ct = TestContext.Current.CancellationToken;

    public CompileQueueTests() => _queue = new(_time, NullLogger.Instance);

    public void Dispose()
    {
        _started.Dispose();
        _finish.Dispose();
    }

    [Fact]
    public async Task Large_guests_take_turns_and_the_first_gives_the_estimate_for_the_second()
    {
        var first = _queue.CompileAsync("first", Large, () => Compile(new()), _ct);
        var second = _queue.CompileAsync("second", 2 * Large, () => Compile(new()), _ct);
        await _started.WaitAsync(_ct);
        await _queue.CompileAsync("small", Large - 1, () => new App(), _ct);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(
            [("first", 10), ("second", null)],
            _queue.List().Select(one => (one.App, one.Elapsed?.Seconds))
        );

        _finish.Release();
        await first;
        await _started.WaitAsync(_ct);
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(0.25, Assert.Single(_queue.List()).Progress, 3);
        _time.Advance(TimeSpan.FromMinutes(5));
        Assert.InRange(Assert.Single(_queue.List()).Progress, 0.9, 0.999);

        _finish.Release();
        await second;
        Assert.Empty(_queue.List());
    }

    [Fact]
    public async Task A_cancelled_wait_returns_at_once_and_the_compiled_app_is_unloaded()
    {
        using var cancel = new CancellationTokenSource();
        var app = new App();
        var running = _queue.CompileAsync("running", Large, () => Compile(app), cancel.Token);
        var waiting = _queue.CompileAsync("waiting", Large, () => Compile(new()), cancel.Token);
        await _started.WaitAsync(_ct);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);

        _finish.Release();
        await app.Disposed.Task;
        await _queue.CompileAsync("next", Large, () => new App(), _ct);
        Assert.Equal(0, _started.CurrentCount);
    }

    [Fact]
    public async Task A_failed_compilation_gives_up_its_turn()
    {
        await Assert.ThrowsAsync<FormatException>(() =>
            _queue.CompileAsync<App>("bad", Large, () => throw new FormatException(), _ct)
        );
        await _queue.CompileAsync("next", Large, () => new App(), _ct);
        Assert.Empty(_queue.List());
    }

    private App Compile(App app)
    {
        Assert.False(Thread.CurrentThread.IsThreadPoolThread);
        _started.Release();
        _finish.Wait(_ct);
        return app;
    }

    private sealed class App : ILoadedApp
    {
        public TaskCompletionSource Disposed { get; } = new();

        public AppTraits Traits => throw new NotSupportedException();

        public ValueTask<InvocationResult> InvokeAsync(
            Invocation call,
            IInvocationHost host,
            CancellationToken ct
        ) => throw new NotSupportedException();

        public ValueTask DrainAsync(CancellationToken ct) => default;

        public ValueTask DisposeAsync()
        {
            Disposed.SetResult();
            return default;
        }
    }
}
