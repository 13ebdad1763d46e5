using System.Net.Sockets;
using System.Security.Authentication;

namespace Waverless.Wasm.Outbound;

/// <summary>Converts the exceptions of the HTTP client to errors for functions.</summary>
internal static class OutboundFailures
{
    /// <summary>Returns the error. Null if the exception does not come from the network.</summary>
    /// <remarks>The exception's text is not used, because it can contain the host's credentials.</remarks>
    internal static OutboundException? Describe(Exception thrown, Destination destination) =>
        Find<OutboundException>(thrown)
        ?? (
            Classify(thrown) is var (error, reason)
                ? new(error, $"The request to {destination} failed: {reason}.")
                : null
        );

    private static (OutboundError, string)? Classify(Exception thrown)
    {
        var http =
            Find<HttpIOException>(thrown)?.HttpRequestError
            ?? Find<HttpRequestException>(thrown)?.HttpRequestError;
        return (http, Find<SocketException>(thrown)?.SocketErrorCode) switch
        {
            (HttpRequestError.NameResolutionError, _)
            or (_, SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain) => (
                OutboundError.DnsError,
                "the name could not be resolved"
            ),
            (_, SocketError.ConnectionRefused) => (
                OutboundError.ConnectionRefused,
                "the connection was refused"
            ),
            (_, SocketError.TimedOut) => (
                OutboundError.ConnectionTimeout,
                "the connection timed out"
            ),
            (
                _,
                SocketError.HostUnreachable
                    or SocketError.NetworkUnreachable
                    or SocketError.AddressNotAvailable
            ) => (OutboundError.DestinationIpUnroutable, "the address is unreachable"),
            (HttpRequestError.SecureConnectionError, _)
                when Find<AuthenticationException>(thrown)
                    ?.Message.Contains("certificate", StringComparison.OrdinalIgnoreCase) == true =>
                (OutboundError.TlsCertificateError, "the server's certificate is not trusted"),
            (HttpRequestError.SecureConnectionError, _) => (
                OutboundError.TlsProtocolError,
                "the TLS handshake failed"
            ),
            (HttpRequestError.ResponseEnded, _) => (
                OutboundError.HttpResponseIncomplete,
                "the response ended early"
            ),
            (HttpRequestError.ConfigurationLimitExceeded, _) => (
                OutboundError.HttpResponseHeaderSectionSize,
                "the headers of the response are too large"
            ),
            (HttpRequestError.InvalidResponse or HttpRequestError.HttpProtocolError, _) => (
                OutboundError.HttpProtocolError,
                "the response is not valid HTTP"
            ),
            _ when Find<TimeoutException>(thrown) is not null => (
                OutboundError.HttpResponseTimeout,
                "the timeout of the host's HTTP client has expired"
            ),
            _ when thrown is IOException or HttpRequestException => (
                OutboundError.ConnectionTerminated,
                "the connection was closed"
            ),
            _ => null,
        };
    }

    private static T? Find<T>(Exception? thrown)
        where T : Exception =>
        thrown is null ? null : thrown as T ?? Find<T>(thrown.InnerException);
}
