using Waverless.Apps;
using Waverless.History;
using Waverless.Invocations;

namespace Waverless.Tenancy;

/// <summary>Refuses a run that lacks a tenant, or whose app belongs to another tenant.</summary>
internal sealed class TenantRunCheck : IRunInterceptor
{
    public bool AppliesTo(DeployedFunction function) =>
        function.NeedsTenant() || function.App.Manifest.Confinement?.Owner is not null;

    public ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct)
    {
        var run = rest.Run;

        // Stored work can lack a tenant. A workflow takes its tenant from its status.
        if (
            run.Function.NeedsTenant()
            && !run.Call.Function.Traits.LoadsContext
            && TenantRule.FindStoredError(
                run.Function.App.Manifest,
                run.Call.PartitionKey,
                run.Call.Event
            )
                is { } error
        )
        {
            return new(
                InvocationResult.Fail(
                    InvocationStatus.PermissionDenied,
                    TenantRule.Describe(run.Function, error)
                )
            );
        }

        if (
            run.Function.App.Manifest.Confinement?.Owner is { } owner
            && (RecordedCaller.TenantOf(run.Function, run.Call) ?? owner) != owner
        )
        {
            return new(
                InvocationResult.Fail(
                    InvocationStatus.PermissionDenied,
                    $"App '{run.Call.Address.App}' belongs to another tenant. Call an app of your own tenant."
                ) with
                {
                    IsDenied = true,
                }
            );
        }

        return rest.InvokeAsync(ct);
    }
}
