using Waverless.Apps;

namespace Waverless.Invocations;

internal sealed partial class FunctionInvoker
{
    /// <summary>Maximum number of times that a call is redirected because its partition moved.</summary>
    private const int RedirectsMax = 3;

    /// <summary>
    /// Runs a function that uses a database transaction. If the function's partition moves during the
    /// call, the call is retried on the new owner, because only the owner can commit.
    /// </summary>
    private async ValueTask<InvocationResult> RunWithRedirectsAsync(
        ICallRouter router,
        DeployedFunction function,
        InvocationRequest request,
        CancellationToken ct
    )
    {
        var result = await Admit(function, request, ct);
        for (var moves = 0; result.HasMoved && moves < RedirectsMax; moves++)
        {
            // Enter as a nested call, so that the call is forwarded even while this node is stopping.
            if (Enter(request.Function, null, isNested: true, out var found) is not null)
            {
                return result;
            }

            var place = router.PlaceOf(found!, CallRoute.Of(request));
            result = place.IsLocal
                ? await Admit(found!, request, ct)
                : await ForwardAsync(router, place, found!, request, ct);
        }

        return result;
    }
}
