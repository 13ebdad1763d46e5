using Waverless.Apps;
using Waverless.Cluster.Calls;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Cluster.Updates;

/// <summary>Recognizes the rejections that a forwarded call can get during a rolling update.</summary>
/// <remarks>
/// The rejections are recognized by their text, because nodes of earlier releases send no other
/// sign. These texts must therefore not change.
/// </remarks>
internal static class MixedVersionCalls
{
    /// <summary>Returns whether a node has rejected a call because it lacks the function.</summary>
    public static bool IsMissing(in CallOutcome outcome, FunctionAddress function, NodeId node) =>
        outcome.Result switch
        {
            { Status: InvocationStatus.NotFound, Error: { } error } => error
                == KvRejection.UnknownApp(function.App)
                || error.StartsWith(CallRejection.NoFunction(function), StringComparison.Ordinal),
            { Status: InvocationStatus.Unavailable, Error: { } error } => outcome.Failure
                == CallFailure.NotBegun
                && error.EndsWith(
                    CallRequests.NotDeployed(function.App, node),
                    StringComparison.Ordinal
                ),
            _ => false,
        };

    /// <summary>Returns whether a node has rejected a call because the node is stopping.</summary>
    public static bool IsStopping(in CallOutcome outcome, FunctionAddress function) =>
        outcome.Result is { Status: InvocationStatus.Unavailable, Error: var error }
        && error == CallRejection.Stopping(function).Error;
}
