namespace Waverless.Wasm.Outbound;

/// <summary>Reasons for a failed request. Each is named after its <c>error-code</c> in wasi:http.</summary>
internal enum OutboundError
{
    DnsError,
    DestinationIpProhibited,
    DestinationIpUnroutable,
    ConnectionRefused,
    ConnectionTerminated,
    ConnectionTimeout,
    ConnectionReadTimeout,
    ConnectionLimitReached,
    TlsProtocolError,
    TlsCertificateError,
    HttpRequestDenied,
    HttpRequestBodySize,
    HttpRequestMethodInvalid,
    HttpRequestUriInvalid,
    HttpRequestUriTooLong,
    HttpRequestHeaderSectionSize,

    /// <summary>A header is malformed or reserved. In wasi:http, this is an internal error.</summary>
    HttpRequestHeaderInvalid,
    HttpResponseIncomplete,
    HttpResponseHeaderSectionSize,
    HttpResponseTimeout,
    HttpProtocolError,
    LoopDetected,
    ConfigurationError,
    InternalError,
}

/// <summary>A failed request. The function may see the message, and can continue.</summary>
internal sealed class OutboundException(OutboundError error, string message) : Exception(message)
{
    internal OutboundError Error { get; } = error;
}
