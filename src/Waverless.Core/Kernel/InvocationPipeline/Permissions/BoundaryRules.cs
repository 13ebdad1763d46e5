using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Permissions;

/// <summary>Checks the calls and results that leave an app, for all runtimes.</summary>
internal static class BoundaryRules
{
    /// <exception cref="InvocationRefusedException">The call is not granted or not declared.</exception>
    public static void DemandCall(DeployedFunction caller, FunctionAddress target)
    {
        if (target.App == caller.Address.App)
        {
            return;
        }

        var boundary = caller.App.Manifest.Boundary;
        var declared = caller.Manifest.Calls;
        if (boundary?.RefuseCall(caller.Address.App, target) is { } reason)
        {
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, reason);
        }

        if (
            declared.IsEmpty
                ? boundary is { IsOfScript: true }
                    || caller.Manifest.Traits.CallsUndeclared
                    || caller.App.Manifest.IsEarlierUpload
                : NamePattern.Covers(declared.AsSpan(), target.App, target.Function)
        )
        {
            return;
        }

        throw new InvocationRefusedException(
            InvocationStatus.PermissionDenied,
            Undeclared(caller, target)
        );
    }

    /// <summary>Removes the error of another app, which can quote its exceptions and data.</summary>
    public static async ValueTask<InvocationResult> HideErrorAsync(
        ValueTask<InvocationResult> call,
        FunctionAddress target
    )
    {
        var result = await call;
        return result.IsCompleted || result.Status == InvocationStatus.BadPayload
            ? result
            : result with
            {
                Error = $"The call of '{target}' ended with {result.Status}.",
                StackTrace = null,
                Code = FailureCode.None,
            };
    }

    /// <summary>Adds <see cref="AppBoundary.PagePolicy"/> to the response of a confined app.</summary>
    public static InvocationResult WithPagePolicy(AppManifest app, in InvocationResult result)
    {
        if (app is not { Confinement: not null, Boundary.PagePolicy: { } policy })
        {
            return result;
        }

        var head = result.Head ?? new(200, []);
        return !result.Body.IsEmpty && !head.Headers.Contains(policy)
            ? result with
            {
                Head = head with { Headers = head.Headers.Add(policy) },
            }
            : result;
    }

    private static string Undeclared(DeployedFunction caller, FunctionAddress target) =>
        $"'{caller.Address}' calls '{target}' of another app without declaring the call. "
        + (
            caller.App.Manifest.IsManaged
                ? $"Add [Calls(\"{target}\")] or .Calls(\"{target}\") of the namespace Waverless.Permissions."
                : "Add the address to the function's 'calls' in the manifest."
        );
}
