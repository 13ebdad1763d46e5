using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Flow;

/// <summary>Decides which outcomes of a run concern its named limits.</summary>
internal static class PermitReports
{
    /// <summary>Reports a run once. Returns false if its failure must not count as an attempt.</summary>
    public static bool Report(
        this LimitPermit permit,
        in InvocationResult result,
        FunctionRetry retry
    )
    {
        if (result.Throttle is { IsRequested: true } later)
        {
            permit.RetryLater(later.Delay, later.IsForKey);
        }
        else if (result is { IsCompleted: true, HttpStatus: < 400 })
        {
            permit.Succeeded();
        }
        else if (
            result is { IsCompleted: true, HttpStatus: >= 500 }
            || MayBeOutage(ErrorClasses.Of(result.Status), retry)
        )
        {
            return permit.Failed();
        }

        return true;
    }

    /// <summary>Returns false for errors that the input or the node causes, or that are final.</summary>
    public static bool MayBeOutage(ErrorClass error, FunctionRetry retry) =>
        error is ErrorClass.Failed or ErrorClass.Trapped or ErrorClass.TimedOut
        && retry.On.GetValueOrDefault(error)?.Attempts != 1;
}
