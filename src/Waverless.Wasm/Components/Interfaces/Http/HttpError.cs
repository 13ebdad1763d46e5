using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Outbound;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>A value of the type <c>error-code</c>, with a description.</summary>
internal sealed record HttpError(WitValue Code, string Message)
{
    private const string Cases = """
        DNS-timeout, DNS-error(dns-details), destination-not-found, destination-unavailable,
        destination-IP-prohibited, destination-IP-unroutable, connection-refused, connection-terminated,
        connection-timeout, connection-read-timeout, connection-write-timeout, connection-limit-reached,
        TLS-protocol-error, TLS-certificate-error, TLS-alert-received(alert-details), HTTP-request-denied,
        HTTP-request-length-required, HTTP-request-body-size(option<u64>), HTTP-request-method-invalid,
        HTTP-request-URI-invalid, HTTP-request-URI-too-long, HTTP-request-header-section-size(option<u32>),
        HTTP-request-header-size(option<field-details>), HTTP-request-trailer-section-size(option<u32>),
        HTTP-request-trailer-size(field-details), HTTP-response-incomplete,
        HTTP-response-header-section-size(option<u32>), HTTP-response-header-size(field-details),
        HTTP-response-body-size(option<u64>), HTTP-response-trailer-section-size(option<u32>),
        HTTP-response-trailer-size(field-details), HTTP-response-transfer-coding(option<string>),
        HTTP-response-content-coding(option<string>), HTTP-response-timeout, HTTP-upgrade-failed,
        HTTP-protocol-error, loop-detected, configuration-error, internal-error(option<string>)
        """;

    private const int MessageCharsMax = 512;

    private static readonly string[] Names =
    [
        .. Cases.Split(',').Select(text => text.Split('(')[0].Trim()),
    ];

    internal WitValue Result => WitValue.Error(Code);

    internal static void Declare(WitInterface wit)
    {
        wit.Type("error-code", $"variant {{ {Cases} }}");
        wit.Type("dns-details", "record { rcode: option<string>, info-code: option<u16> }");
        wit.Type("alert-details", "record { alert-id: option<u8>, alert-message: option<string> }");
        wit.Type("field-details", "record { field-name: option<string>, field-size: option<u32> }");
        wit.Function(
            "http-error-code",
            "(borrow<io-error>) -> option<error-code>",
            (_, arguments) =>
                arguments[0].As<IoError>().Code is HttpError error
                    ? WitValue.Some(error.Code)
                    : WitValue.None
        );
    }

    internal static HttpError Named(string name, WitValue payload, string message) =>
        new(WitValue.Variant(Array.IndexOf(Names, name), payload), message);

    internal static HttpError Internal(string message) =>
        Named("internal-error", WitValue.Some(message), message);

    /// <summary>Converts a failure. Logs the reason if the node has refused the request.</summary>
    internal static HttpError From(GuestContext guest, OutboundException failure)
    {
        var message = Shorten(failure.Message);
        if (
            failure.Error
            is OutboundError.HttpRequestDenied
                or OutboundError.DestinationIpProhibited
                or OutboundError.ConnectionLimitReached
                or OutboundError.ConfigurationError
        )
        {
            LoggingInterface.Explain(guest, failure.Message);
        }

        var wanted = failure.Error.ToString();
        return Array.Find(Names, IsWanted) switch
        {
            null or "internal-error" => Internal(message),
            "DNS-error" => Named(
                "DNS-error",
                WitValue.Record(WitValue.None, WitValue.None),
                message
            ),
            var name => Named(name, WitValue.None, message),
        };

        bool IsWanted(string name) =>
            name.Replace("-", "", StringComparison.Ordinal)
                .Equals(wanted, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Keeps an error code from a guest. A code with long texts becomes an internal error.</summary>
    internal static HttpError FromGuest(WitValue code)
    {
        var message = $"It reported the error {Describe(code)}";
        return SizeOf(code) > MessageCharsMax ? Internal(message) : new(code, message);

        static long SizeOf(WitValue value) =>
            value.Target is WitValue[] ? value.Items.ToArray().Sum(SizeOf) : value.Span.Length;
    }

    internal static string NameOf(WitValue code) => Names[code.Case];

    /// <summary>Describes an error code from a guest.</summary>
    internal static string Describe(WitValue code) =>
        code.Case == Names.Length - 1 && code.Payload.IsSome
            ? $"'{Names[^1]}': {Shorten(GuestArguments.Excerpt(code.Payload.Payload.Span))}"
            : $"'{NameOf(code)}'.";

    internal static string Shorten(string text) => text[..Math.Min(text.Length, MessageCharsMax)];

    internal IoError ToIoError() => new(Message, this);
}
