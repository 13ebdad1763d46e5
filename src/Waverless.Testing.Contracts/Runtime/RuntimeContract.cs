using System.Collections.Frozen;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Testing.Contracts.Runtime;

/// <summary>A runtime loads its apps, and ends each invocation with a result.</summary>
internal sealed class RuntimeContract : CaseGroup
{
    /// <summary>Time for a function to start if the runtime does not report the start.</summary>
    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(1);

    private FunctionRuntimeContract _suite = null!;
    private IFunctionRuntime _runtime = null!;
    private ILoadedApp _app = null!;
    private uint _invocations;

    public override async Task SetUpAsync(ContractSuite suite)
    {
        _suite = (FunctionRuntimeContract)suite;
        _runtime = _suite.CreateRuntime();
        _app = await _runtime.LoadAsync(new(_suite.Package, null), Ct);
    }

    public override async Task TearDownAsync()
    {
        await ReleaseAsync(_app);
        await ReleaseAsync(_runtime);
    }

    [Case]
    public void A_runtime_recognizes_its_own_package_but_not_an_empty_package()
    {
        Assert.Matches("^[a-z][a-z0-9_.-]*$", _runtime.Name);
        Assert.True(_runtime.Recognizes(_suite.Package));
        var files = FrozenDictionary<string, ReadOnlyMemory<byte>>.Empty;
        var manifest = _suite.Package.Manifest with { Name = "another-app" };
        Assert.False(_runtime.Recognizes(new AppPackage(manifest, files, "empty")));
    }

    [Case]
    public async Task An_echo_function_returns_its_payload()
    {
        var result = await InvokeAsync("echo", Payload.FromText("hello"));
        Assert.Equal((InvocationStatus.Completed, "hello"), (result.Status, result.Text));
    }

    [Case]
    public async Task A_failure_is_returned_as_a_result_and_the_next_invocation_succeeds()
    {
        var result = await InvokeAsync("fail");
        Assert.False(result.IsCompleted);
        Assert.False(string.IsNullOrEmpty(result.Error));
        Assert.True((await InvokeAsync("echo", Payload.FromText("x"))).IsCompleted);
    }

    [Case]
    public async Task The_deadline_ends_an_invocation()
    {
        var result = await InvokeAsync("spin", timeout: TimeSpan.FromMilliseconds(30));
        Assert.Equal(InvocationStatus.TimedOut, result.Status);
    }

    [Case]
    public async Task Cancelling_a_running_invocation_returns_Cancelled()
    {
        using var caller = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var running = await BeginSpinAsync(caller.Token);
        await caller.CancelAsync();
        Assert.Equal(InvocationStatus.Cancelled, (await running).Status);
    }

    [Case]
    public async Task Draining_waits_for_running_invocations()
    {
        using var caller = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        var running = await BeginSpinAsync(caller.Token);
        var drained = _app.DrainAsync(Ct).AsTask();
        var isEarly = drained.IsCompleted;
        await caller.CancelAsync();
        Assert.False(isEarly, "DrainAsync completed while an invocation was running.");
        await running;
        await drained;
    }

    [Case]
    public async Task Warming_does_not_change_the_response()
    {
        await _app.WarmAsync(3, Ct);
        Assert.Equal("x", (await InvokeAsync("echo", Payload.FromText("x"))).Text);
    }

    [Case]
    public async Task Trimming_does_not_change_the_response()
    {
        await InvokeAsync("echo", Payload.FromText("x"));
        await _app.TrimAsync(0, Ct);
        Assert.Equal("x", (await InvokeAsync("echo", Payload.FromText("x"))).Text);
    }

    [Case]
    public async Task Concurrent_invocations_each_return_their_own_result()
    {
        var results = await Task.WhenAll(
            Enumerable
                .Range(0, 200)
                .Select(number =>
                    Task.Run(() => InvokeAsync("echo", Payload.FromText($"{number}")))
                )
        );
        Assert.Equal(
            Enumerable.Range(0, 200).Select(number => $"{number}"),
            results.Select(result => result.Text)
        );
    }

    [Case]
    public async Task Payloads_can_be_empty_large_and_not_ASCII()
    {
        foreach (var text in new[] { "größe 茶", new string('x', 30_000), "" })
        {
            var result = await InvokeAsync("echo", Payload.FromText(text));
            Assert.Equal((InvocationStatus.Completed, text), (result.Status, result.Text));
        }
    }

    [Case]
    public async Task A_later_invocation_does_not_change_a_result()
    {
        var first = await InvokeAsync("echo", Payload.FromText("one"));
        await InvokeAsync("echo", Payload.FromText("two"));
        Assert.Equal("one", first.Text);
    }

    [Case]
    public async Task An_app_works_after_an_invocation_has_timed_out()
    {
        await InvokeAsync("spin", timeout: TimeSpan.FromMilliseconds(30));
        Assert.Equal("x", (await InvokeAsync("echo", Payload.FromText("x"))).Text);
    }

    [Case]
    public async Task Unloading_a_version_does_not_affect_its_successor()
    {
        await InvokeAsync("echo", Payload.FromText("x"));
        var old = _app;
        _app = await _runtime.LoadAsync(new(_suite.Package.WithCode("next"), null), Ct);
        await using (old)
        {
            await _app.StartAsync(Ct);
            await old.DrainAsync(Ct);
        }

        Assert.Equal("x", (await InvokeAsync("echo", Payload.FromText("x"))).Text);
    }

    [Case]
    public async Task An_invalid_app_is_rejected_with_AppRejectedException()
    {
        SkipUnless(_suite.InvalidPackage is not null, "InvalidPackage is not set.");
        await Assert.ThrowsAnyAsync<AppRejectedException>(async () =>
        {
            await using var loaded = await _runtime.LoadAsync(
                new(_suite.InvalidPackage!, null),
                Ct
            );
            await loaded.StartAsync(Ct);
        });
    }

    [Case]
    public async Task A_function_reads_and_writes_through_the_host_of_its_own_invocation()
    {
        foreach (var host in new ContractHost[] { new(), new() })
        {
            var result = await InvokeAsync("copy", host: host);
            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(["Put to=tea"], host.Writes);
        }
    }

    [Case]
    public async Task A_refused_write_ends_the_invocation_with_the_status_of_the_refusal()
    {
        var host = new ContractHost { Refusal = InvocationStatus.Overloaded };
        Assert.Equal(host.Refusal, (await InvokeAsync("copy", host: host)).Status);
    }

    [Case]
    public async Task The_start_of_a_function_is_reported() =>
        SkipUnless(
            await ReportsStartAsync(),
            "The runtime does not call InstanceReady, so its cold starts are not measured."
        );

    private async Task<bool> ReportsStartAsync()
    {
        var host = new ContractHost();
        await InvokeAsync("echo", Payload.FromText("x"), host: host);
        return host.Ready.IsCompleted;
    }

    private async Task<InvocationResult> InvokeAsync(
        string function,
        Payload payload = default,
        TimeSpan? timeout = null,
        ContractHost? host = null,
        CancellationToken? ct = null
    )
    {
        var manifest = _suite.Package.Manifest;
        var declared =
            manifest.Find(function)
            ?? throw new CaseSkippedException($"The app has no function '{function}'.");
        var call = new Invocation
        {
            Id = Interlocked.Increment(ref _invocations),
            Address = new FunctionAddress(manifest.Name, function),
            Function = declared,
            FunctionIndex = manifest.Functions.IndexOf(declared),
            Home = new PartitionId(manifest.Name, 0),
            Trigger = TriggerKind.Host,
            Payload = payload,
            Deadline = Deadline.After(TimeProvider.System, timeout ?? TimeSpan.FromMinutes(5)),
        };
        return _app.Traits.EnforcesDeadlines || _runtime is ManagedRuntime
            ? await _app.InvokeAsync(call, host ?? new(), ct ?? Ct)
            : await SuperviseAsync(call, host ?? new(), ct ?? Ct);
    }

    /// <summary>Cancels the token at the deadline, as a node does, but never abandons the run.</summary>
    private async Task<InvocationResult> SuperviseAsync(
        Invocation call,
        ContractHost host,
        CancellationToken ct
    )
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        ending.CancelAfter(
            (int)Math.Max(0, call.Deadline.Remaining(TimeProvider.System).TotalMilliseconds)
        );
        try
        {
            var result = await _app.InvokeAsync(call, host, ending.Token);
            return result.Status == InvocationStatus.Cancelled && ending.IsCancellationRequested
                ? Interrupted()
                : result;
        }
        catch (InvocationRefusedException refusal)
        {
            return InvocationResult.Fail(refusal.Status, refusal.Message);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            return Interrupted();
        }

        InvocationResult Interrupted() =>
            InvocationResult.Fail(
                ct.IsCancellationRequested ? InvocationStatus.Cancelled : InvocationStatus.TimedOut,
                "The invocation was interrupted."
            );
    }

    /// <summary>Starts an invocation and waits until the function runs.</summary>
    private async Task<Task<InvocationResult>> BeginSpinAsync(CancellationToken ct)
    {
        // A runtime may report only its cold starts, so the second call decides.
        var (host, isReported) = (
            new ContractHost(),
            await ReportsStartAsync() && await ReportsStartAsync()
        );
        var running = Task
            .Factory.StartNew(
                () => InvokeAsync("spin", host: host, ct: ct),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
            .Unwrap();
        if (
            await Task.WhenAny(running, isReported ? host.Ready : Task.Delay(StartDelay, ct))
            == running
        )
        {
            var result = await running;
            Assert.Fail($"'spin' ended before it was stopped: {result.Status} {result.Error}");
        }

        return running;
    }
}
