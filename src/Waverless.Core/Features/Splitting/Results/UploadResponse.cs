using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>Answers the call that has started a run, with the state or the result of that run.</summary>
internal static class UploadResponse
{
    /// <summary>The value of the query parameter <c>wait</c> that asks for the result.</summary>
    public const string Result = "result";

    /// <summary>Refuses the request for a result that is stored in keys, which are not public.</summary>
    /// <exception cref="InvocationRefusedException">The last function has an output.</exception>
    public static void CheckWait(DeployedFunction function, string? wait)
    {
        var last = StageRules.ChainOf(function.App.Manifest, function.Manifest).Last();
        if (wait == Result && last.Gather?.Output is not null)
        {
            throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"The result goes to the output keys of '{last.Name}', and not to the uploader. Use "
                    + "'wait=cascade', or declare no output."
            );
        }
    }

    /// <exception cref="InvocationRefusedException">Another run has taken the name.</exception>
    public static async ValueTask<InvocationResult> CreateAsync(
        RunStore store,
        RunRecord started,
        InvocationRequest request,
        string? wait,
        CancellationToken ct
    )
    {
        var wantsResult = wait == Result;
        var run =
            request.WaitForCascade || wantsResult
                ? await WaitAsync(store, started.Id, ct)
                : started;
        if (wantsResult && run.State == SplitRunState.Succeeded)
        {
            return InvocationResult.Completed() with
            {
                Head = new(200, []) { Content = new ResultStream(store.Keys, run) },
            };
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(run.ToRun(), SplitJson.Default.SplitRun);
        return InvocationResult.Completed(json, "application/json") with
        {
            Head = new(StatusOf(run.State), []),
        };
    }

    // Another caller can use the name as soon as the run has ended, and that run is not for this caller.
    private static async ValueTask<RunRecord> WaitAsync(
        RunStore store,
        RunId id,
        CancellationToken ct
    )
    {
        var run = await RunWaiter.WaitAsync(
            async () => (await store.ReadAsync(id.Name, ct)).Run,
            id,
            store.Delays,
            ct
        );
        return run is not null && run.Id == id
            ? run
            : throw new InvocationRefusedException(
                InvocationStatus.Conflict,
                $"The run '{id.Name}' was erased or replaced before its outcome was read. Use another name."
            );
    }

    private static int StatusOf(SplitRunState state) =>
        state switch
        {
            SplitRunState.Succeeded => 200,
            SplitRunState.Cancelled => 409,
            SplitRunState.Failed => 500,
            _ => 202,
        };
}
