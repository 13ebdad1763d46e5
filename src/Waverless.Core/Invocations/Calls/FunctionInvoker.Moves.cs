using Waverless.Apps;

namespace Waverless.Invocations;

internal sealed partial class FunctionInvoker
{
    /// <summary>Maximum number of times that a call is redirected because its partition moved.</summary>
    private const int RedirectsMax = 3;

    /// <summary>
    /// Runs a function that may use a database transaction. If the function's partition moves during the
    /// call, the call is retried on the new owner, because only the owner can commit.
    /// </summary>
    private async ValueTask<InvocationResult> RunWithRedirectsAsync(
        ICallRouter router,
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var result = await PlaceAsync(router, function, request, ct);
        for (var moves = 0; result.HasMoved && moves < RedirectsMax; moves++)
        {
            // Enter as a nested call, so that the call is forwarded even while this node is stopping.
            if (Enter(request.Function, null, isNested: true, out var found) is not null)
            {
                return result;
            }

            result = await PlaceAsync(router, found!, request, ct);
        }

        return result;
    }

    private ValueTask<InvocationResult> PlaceAsync(
        ICallRouter router,
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    ) =>
        router.PlaceOf(function, CallRoute.Of(request)) is { IsLocal: false } place
            ? ForwardAsync(router, place, function, request, ct)
            : Admit(function, request, ct);
}
