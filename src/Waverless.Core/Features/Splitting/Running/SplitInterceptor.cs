using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Runs the built-in functions, and gives the functions of a chain their parts and shares.</summary>
internal sealed class SplitInterceptor(NodeSplitRuns runs) : IRunInterceptor
{
    private static readonly Throttle UntilRunCanStart = Throttle.FromMs(1_000, isRequested: true);

    public bool AppliesTo(DeployedFunction function) =>
        function.Manifest is { IsStage: true } or { BuiltInFor: not null };

    public async ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct)
    {
        var host = rest.Host;
        var call = rest.Run.Call;
        try
        {
            return (call.Function.BuiltInFor, call.Event) switch
            {
                // Host code, such as a test, can call a function that gathers with an input of its own.
                (null, null) => await rest.InvokeAsync(ct),
                (null, { } message) => await RunTaskAsync(rest, message, ct),
                (_, null) => InvocationResult.Fail(
                    InvocationStatus.NotCallable,
                    $"'{call.Address}' is built in, and cannot be called."
                ),
                (var first, { } cause) when call.Address.Function == SplitKeys.SplitterOf(first) =>
                    await Wait(host, SplitStoredAsync(host, first, cause, ct)),
                (_, { } cause) => await Wait(
                    host,
                    new RunCoordinator(host, runs.Shuffle, ct).RunAsync(cause)
                ),
            };
        }
        catch (InvocationRefusedException refused)
        {
            return InvocationResult.Fail(refused.Status, refused.Message);
        }
        catch (StorageException failure)
        {
            return InvocationResult.Fail(CommitFailures.StatusOf(failure), failure.Message);
        }
        catch (KvWriteException refusal)
        {
            return CommitFailures.ToResult(refusal);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            return CallRejection.Cancelled(call.Address);
        }
    }

    private async ValueTask<InvocationResult> RunTaskAsync(
        RunChain rest,
        EventRecord message,
        CancellationToken ct
    )
    {
        var host = rest.Host;
        var call = rest.Run.Call;
        if (call.Replay is { } replay)
        {
            // The history has the part itself, whose response no run would receive.
            return replay.Preview is not null && StageTask.Decode(message.Payload.Span) is null
                ? await rest.InvokeAsync(ct)
                : InvocationResult.Fail(
                    InvocationStatus.NotCallable,
                    $"'{call.Address}' did not run, because a part runs again only as a retry of its run. "
                        + "If the run has ended, start it again."
                );
        }

        if (StageTask.Decode(message.Payload.Span) is not { } task)
        {
            return InvocationResult.Fail(
                InvocationStatus.BadPayload,
                $"'{call.Address}' takes only the parts of a run. Start a run in place of a message or job."
            );
        }

        rest.Run.Attach(task);
        call.LoadedQuery = RunParameters.QueryOf(task);
        using var stage = new StageInvocation(host, task, runs, ct);
        if (await Wait(host, stage.LoadAsync()) is not { } input)
        {
            return InvocationResult.Completed();
        }

        InvocationResult result;
        call.LoadedInput = input;
        call.Present(message with { Payload = input.Payload.Bytes.First });
        call.KeepInput(input.Payload);
        call.Sink = stage.Sink;

        // Middleware cannot give a stream to the function a second time.
        call.CanRunAgain &= input.Stream is null;
        try
        {
            result = await rest.InvokeAsync(ct);
        }
        finally
        {
            call.Sink = null;
            call.Present(message);
        }

        return await Wait(host, stage.StoreAsync(result));
    }

    private async ValueTask<InvocationResult> SplitStoredAsync(
        InvocationHost host,
        string function,
        EventRecord cause,
        CancellationToken ct
    )
    {
        var app = host.Run.Function.App;
        var tenant = app.Manifest.HasTenants ? host.Run.Call.Tenant : null;
        var store = runs.StoreOf(app, app.Manifest.Find(function)!, tenant);
        store.IsForEvent = true;
        var context = host.Run.Call.Inherited;
        var stored = new StoredRuns(store, runs.Inputs, new() { Baggage = context.Baggage });
        if (cause.Kind.IsKeyChange())
        {
            using var value = await host.OpenBlobReadAsync(new KvKey(cause.LocalKey), ct);
            return await stored.SplitValueAsync(value, cause, ct) is { } reason
                ? UntilRunCanStart.ToResult(reason)
                : InvocationResult.Completed();
        }

        if (StoredRuns.RunIn(cause.Payload.Span) is not { } run)
        {
            return InvocationResult.Fail(
                InvocationStatus.BadPayload,
                $"'{host.Run.Call.Address}' is built in, and takes no messages. Start a run instead."
            );
        }

        // The message can start before the commit of its run is durable, and thus visible.
        await host.ConfirmAsync(ct);
        await stored.SplitListedAsync(run, ct);
        return InvocationResult.Completed();
    }

    // The code of a synchronous runtime must run on the guest thread on which the invocation began.
    public static ValueTask<T> Wait<T>(InvocationHost host, ValueTask<T> work) =>
        host.Run.Function.App.Traits.RunsSynchronously ? new(host.Wait(work)) : work;
}
