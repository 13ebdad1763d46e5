using Microsoft.AspNetCore.Http;
using Waverless.Invocations;
using Yarp.ReverseProxy.Forwarder;

namespace Waverless.AspNetCore.Direct;

/// <summary>Converts errors of the HTTP forwarder to invocation results.</summary>
internal static class ForwardFailures
{
    public static InvocationResult ToResult(ForwarderError error, Exception? reason) =>
        error switch
        {
            ForwarderError.Request when IsNotConnected(reason) => Fail(
                InvocationStatus.Unavailable,
                "The app's process does not accept connections at its endpoint",
                reason
            ),
            ForwarderError.Request or ForwarderError.RequestBodyDestination => Fail(
                InvocationStatus.Trapped,
                "The app's process ended or closed the connection before it responded",
                reason
            ),
            ForwarderError.ResponseBodyDestination or ForwarderError.UpgradeResponseDestination =>
                Fail(
                    InvocationStatus.Trapped,
                    "The app's process did not complete its response",
                    reason
                ),
            ForwarderError.RequestBodyClient => FailedBody(reason),
            ForwarderError.RequestTimedOut => Fail(
                InvocationStatus.TimedOut,
                "The app's process did not start responding in time",
                reason
            ),
            ForwarderError.RequestCreation or ForwarderError.ResponseHeaders => Fail(
                InvocationStatus.Failed,
                "The request or the response has headers that cannot be forwarded",
                reason
            ),

            // The caller has disconnected, or an open-ended stream was closed. Neither is a failure
            // of the app.
            _ => InvocationResult.Completed(),
        };

    private static InvocationResult FailedBody(Exception? reason)
    {
        for (var cause = reason; cause is not null; cause = cause.InnerException)
        {
            if (cause is BadHttpRequestException { StatusCode: 413 })
            {
                return Fail(InvocationStatus.PayloadTooLarge, "The body is too long", cause);
            }
        }

        return Fail(InvocationStatus.BadPayload, "The body was not received completely", reason);
    }

    private static bool IsNotConnected(Exception? reason) =>
        reason is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };

    private static InvocationResult Fail(InvocationStatus status, string what, Exception? reason) =>
        InvocationResult.Fail(status, reason is null ? $"{what}." : $"{what}: {reason.Message}");
}
