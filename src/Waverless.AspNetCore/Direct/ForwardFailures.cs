using Microsoft.AspNetCore.Http;
using Waverless.Invocations;
using Yarp.ReverseProxy.Forwarder;

namespace Waverless.AspNetCore.Direct;

/// <summary>Converts errors of the HTTP forwarder to invocation results.</summary>
internal static class ForwardFailures
{
    public static InvocationResult ToResult(ForwarderError error, Exception? why) =>
        error switch
        {
            ForwarderError.Request when IsNotConnected(why) => Fail(
                InvocationStatus.Unavailable,
                "The app's process does not accept connections at its endpoint",
                why
            ),
            ForwarderError.Request or ForwarderError.RequestBodyDestination => Fail(
                InvocationStatus.Trapped,
                "The app's process ended or closed the connection before it responded",
                why
            ),
            ForwarderError.ResponseBodyDestination or ForwarderError.UpgradeResponseDestination =>
                Fail(
                    InvocationStatus.Trapped,
                    "The app's process did not complete its response",
                    why
                ),
            ForwarderError.RequestBodyClient => FailedBody(why),
            ForwarderError.RequestTimedOut => Fail(
                InvocationStatus.TimedOut,
                "The app's process did not start responding in time",
                why
            ),
            ForwarderError.RequestCreation or ForwarderError.ResponseHeaders => Fail(
                InvocationStatus.Failed,
                "The request or the response has headers that cannot be forwarded",
                why
            ),

            // The caller has disconnected, or an open-ended stream was closed. Neither is a failure
            // of the app.
            _ => InvocationResult.Completed(),
        };

    private static InvocationResult FailedBody(Exception? why)
    {
        for (var cause = why; cause is not null; cause = cause.InnerException)
        {
            if (cause is BadHttpRequestException { StatusCode: 413 })
            {
                return Fail(InvocationStatus.PayloadTooLarge, "The body is too long", cause);
            }
        }

        return Fail(InvocationStatus.BadPayload, "The body was not received completely", why);
    }

    private static bool IsNotConnected(Exception? why) =>
        why is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };

    private static InvocationResult Fail(InvocationStatus status, string what, Exception? why) =>
        InvocationResult.Fail(status, why is null ? $"{what}." : $"{what}: {why.Message}");
}
