using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Scripts.Running;

namespace Waverless.Scripts.Usage;

internal sealed record ScriptQuota(
    Func<IServiceProvider, string, ScriptUsage, CancellationToken, ValueTask<bool>> Allows
);

/// <summary>Runs the host's quota checks before a call.</summary>
internal sealed class ScriptQuotas(ScriptRuntime runtime, ScriptQuota[] quotas)
{
    /// <summary>Returns null if the host has no quota.</summary>
    public static ScriptQuotas? Of(ScriptRuntime runtime) =>
        runtime.Services.GetServices<ScriptQuota>().ToArray() is [_, ..] all
            ? new(runtime, all)
            : null;

    /// <summary>Returns the refusal of a call. Null if the call may run.</summary>
    public async ValueTask<InvocationResult?> CheckAsync(Invocation call, CancellationToken ct)
    {
        var app = call.Address.App;
        using var wait = WaitCancellation.Of(call.Deadline, runtime.Time, ct);
        try
        {
            var usage = await WithinAsync(runtime.Usage.EstimateAsync(app), wait.Token);
            foreach (var quota in quotas)
            {
                if (
                    !await WithinAsync(
                        quota.Allows(runtime.Services, app, usage, wait.Token),
                        wait.Token
                    )
                )
                {
                    runtime.Metrics.Refused();

                    // A requested delay would also hold back other tenants that share a named limit.
                    return Throttle
                        .FromMs(runtime.Options.UsageInterval.TotalMilliseconds, isRequested: false)
                        .ToResult($"App '{app}' has used up its quota.");
                }
            }

            return null;
        }
        catch (Exception failure) when (!ct.IsCancellationRequested)
        {
            Running.Log.QuotaFailed(runtime.Logger, failure, app);
            return InvocationResult.Fail(
                InvocationStatus.Unavailable,
                $"The quota of app '{app}' could not be checked. Try again later."
            );
        }
    }

    private static ValueTask<T> WithinAsync<T>(ValueTask<T> work, CancellationToken ct) =>
        work.IsCompleted ? work : new(work.AsTask().WaitAsync(ct));
}
