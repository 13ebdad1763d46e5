using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Hosting;

/// <summary>Host code that calls a node: its context, its cancellation and its arguments.</summary>
public sealed class CallerTests
{
    [Fact]
    public async Task No_work_of_the_node_continues_on_the_callers_context()
    {
        using var folder = new TempFolder();
        await using var node = new TestNode(
            w =>
                w.AddFunction(
                        "a/run",
                        async (FunctionContext context) =>
                        {
                            var hasContext = SynchronizationContext.Current is not null;
                            await Task.Yield();
                            await context.SetTextAsync("key", "1");
                            return $"{hasContext}";
                        },
                        f => f.Writes("key")
                    )
                    .AddWorkflow(
                        "a/flow",
                        (WorkflowContext flow, int number) => Task.FromResult(number)
                    ),
            TestNode.Settings(("DataFolder", folder["data"]), ("Durability", "Disk"))
        );
        var (ui, store) = (new UiContext(), node.Store("a"));
        var jobs = node.Services.GetRequiredService<IJobs>();
        var flows = node.Services.GetRequiredService<IWorkflows>();
        var timers = node.Services.GetRequiredKeyedService<ITimers>("a");
        var triggers = node.Services.GetRequiredService<ITriggerSwitch>();
        var maintenance = node.Services.GetRequiredService<IStoreMaintenance>();
        var caller = new FunctionCaller(node.Invoker);
        using var blob = new MemoryStream(new byte[3 << 20]);

        // The first read waits for the node to open.
        await ui.Call(() => store.GetTextAsync("key"));
        await ui.Call(() => node.Host.StartAsync());
        var result = await ui.Call(() => node.Invoker.InvokeAsync(new("a/run")));
        await ui.Call(() => caller.CallText("a/run", new FunctionInput(), default).AsTask());
        await ui.Call(() => store.SetTextAsync("other", "1"));
        await ui.Call(() => store.SetBlobAsync("blob", blob));
        await ui.Call(() => store.EraseAsync("other"));
        await ui.Call(() => store.GetRevisionAsync());
        await ui.Call(() =>
            store.CommitManyAsync(Enumerable.Range(0, 3), (batch, i) => batch.Set($"n{i}", "1"u8))
        );
        var held = await ui.Call(() => store.LockAsync("key"));
        var waiting = ui.Call(() => store.LockAsync("key"));
        await ui.Call(held.DisposeAsync);
        await ui.Call((await waiting).DisposeAsync);
        var job = await ui.Call(() => jobs.EnqueueAsync("a/run"));
        await ui.Call(() => jobs.WaitAsync(job));
        var flow = await ui.Call(() => flows.StartAsync("a/flow", "7"u8.ToArray()));
        await ui.Call(() => flows.WaitAsync("a/flow", flow));
        await ui.Call(() => timers.DeleteAsync("none"));
        await ui.Call(() => triggers.PauseAsync());
        await ui.Call(() => maintenance.VerifyAsync());
        await ui.Call(() => maintenance.BackupAsync(folder["backup"]));
        await ui.Call(() => node.Host.StopAsync());

        Assert.Equal("False", result.Text);
        Assert.Empty(ui.Posted);
    }

    [Fact]
    public async Task A_watch_does_not_continue_on_the_callers_context()
    {
        await using var node = await TestNode.StartAsync(w =>
            w.UseMemory().AddFunction("a/run", () => { })
        );
        var (ui, store) = (new UiContext(), node.Store("a"));
        await using var changes = store.WatchAsync().GetAsyncEnumerator();

        for (var i = 0; i < 3; i++)
        {
            var next = ui.Call(changes.MoveNextAsync);
            await store.SetTextAsync("key", "1");
            Assert.True(await next);
        }

        Assert.Empty(ui.Posted);
    }

    [Fact]
    public async Task A_read_after_the_caller_cancels_throws_a_cancellation_and_logs_no_warning()
    {
        TaskCompletionSource began = new(),
            left = new();
        var late = new TaskCompletionSource<Exception>();
        await using var node = await TestNode.StartAsync(w =>
            w.UseMemory()
                .AddFunction(
                    "a/read",
                    async (FunctionContext context) =>
                    {
                        began.SetResult();
                        await left.Task;
                        var read = context.GetTextAsync("key").AsTask();
                        late.SetResult(await Assert.ThrowsAnyAsync<Exception>(() => read));
                        await read;
                    },
                    f => f.Reads("key")
                )
        );
        using var caller = new CancellationTokenSource();
        var calling = node.Invoker.InvokeAsync(new("a/read"), caller.Token);
        await began.Task;

        await caller.CancelAsync();
        var result = await calling;
        left.SetResult();

        Assert.Equal(InvocationStatus.Cancelled, result.Status);
        Assert.IsType<OperationCanceledException>(await late.Task, exactMatch: false);
        await node.Host.StopAsync();
    }

    [Theory]
    [InlineData(null)]
    [InlineData("ada")]
    public async Task A_typed_client_passes_headers_together_with_the_user(string? name)
    {
        await using var node = await TestNode.StartAsync(w =>
            w.UseMemory()
                .AddFunction(
                    "a/who",
                    (FunctionContext context) =>
                        $"{context.Values?.Headers.Single()} {context.User?.Identity?.Name}"
                )
        );
        var caller = new FunctionCaller(node.Invoker);
        if (name is not null)
        {
            caller = caller.For(new(new ClaimsIdentity([new(ClaimTypes.Name, name)], "test")));
        }

        var input = new FunctionInput().Header("X-Tenant", "north");

        Assert.Equal($"[X-Tenant, north] {name}", await caller.CallText("a/who", input, default));
    }

    /// <summary>Records the continuations that it receives, and runs them on the thread pool.</summary>
    private sealed class UiContext : SynchronizationContext
    {
        public ConcurrentQueue<string> Posted { get; } = new();

        public override void Post(SendOrPostCallback d, object? state)
        {
            Posted.Enqueue($"{(state as Delegate)?.Target ?? state}");
            base.Post(d, state);
        }

        /// <summary>Starts an operation in this context, and checks that the context is restored.</summary>
        public T Call<T>(Func<T> start)
        {
            var outer = Current;
            SetSynchronizationContext(this);
            try
            {
                var operation = start();
                Assert.Same(this, Current);
                return operation;
            }
            finally
            {
                SetSynchronizationContext(outer);
            }
        }
    }
}
