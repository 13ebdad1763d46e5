using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Keeps a task out of other versions of its app, and reports its failed attempts.</summary>
internal sealed class TaskWatch(NodeSplitRuns runs) : IRunInterceptor
{
    private const int VersionChars = 12;

    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(1);

    public bool AppliesTo(DeployedFunction function) => function.Manifest.IsStage;

    public async ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct)
    {
        var host = rest.Host;
        if (
            rest.Run.Call is not { Event: { } message, Replay: null }
            || StageTask.Decode(message.Payload.Span) is not { Version: { } first } task
        )
        {
            return await rest.InvokeAsync(ct);
        }

        var found = rest.Run.Function.App.Version.Hash;
        if (found != first)
        {
            return await SplitInterceptor.Wait(host, FailRunAsync(host, task, found, ct));
        }

        if (message is { Attempt: > 0, LastError: { } earlier })
        {
            // The earlier attempt can have failed in its commit, after this interceptor.
            await SplitInterceptor.Wait(host, ReportAsync(host, task, message.Attempt, earlier));
        }

        var result = await rest.InvokeAsync(ct);
        if (UsesAttempt(result.Status))
        {
            var error = $"{result.Status}: {rest.Run.Log.WithoutSecrets(result.Error ?? "")}";
            await SplitInterceptor.Wait(host, ReportAsync(host, task, message.Attempt + 1, error));
        }

        return result;
    }

    private static bool UsesAttempt(InvocationStatus status) =>
        status
            is not (
                InvocationStatus.Completed
                or InvocationStatus.Throttled
                or InvocationStatus.Conflict
                or InvocationStatus.Cancelled
            )
        && !EventSettlement.IsOverload(status);

    private static async ValueTask<InvocationResult> FailRunAsync(
        InvocationHost host,
        StageTask task,
        string found,
        CancellationToken ct
    )
    {
        var error =
            $"The run began in version {Short(task.Version!)} of the app, but '{task.Function}' now has "
            + $"version {Short(found)}. Start the run again, and let runs end before you deploy. "
            + "Give different builds of one version the same 'Waverless:CodeVersion'.";
        try
        {
            await host.CommitAsync(RunMessage.Failed(task, error).AddTo(new()), ct);
            return InvocationResult.Completed();
        }
        catch (InvocationRefusedException refused)
        {
            return InvocationResult.Fail(refused.Status, refused.Message);
        }

        static string Short(string hash) => hash[..Math.Min(hash.Length, VersionChars)];
    }

    /// <summary>Sends the report outside the transaction, which a failed attempt rolls back.</summary>
    private async ValueTask<bool> ReportAsync(
        InvocationHost host,
        StageTask task,
        int attempts,
        string error
    )
    {
        var app = host.Run.Function.App;
        if (app.Manifest.Find(task.Run.Function) is not { } first)
        {
            return false;
        }

        var store = runs.StoreOf(app, first, task.Run.Tenant);
        store.IsForEvent = true;
        var failing = new FailingTask(
            task.Function,
            task.Number,
            attempts,
            error[..Math.Min(error.Length, EventError.TextCharsMax)]
        )
        {
            PartTask = task.Part is null ? null : task with { Parameters = null },
        };
        using var timeout = new CancellationTokenSource(ReportTimeout, store.Delays);
        try
        {
            var report = new RunMessage(RunMessageKind.Retrying, task.Run) { Failing = failing };
            await store.SendAsync(report, options: null, timeout.Token);
            return true;
        }
        catch (Exception failure)
            when (failure
                    is InvocationRefusedException
                        or StorageException
                        or OperationCanceledException
            )
        {
            // The next attempt repeats the report.
            return false;
        }
    }
}
