using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Timers;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Settings;

namespace Waverless.Wasm.Wasi;

/// <summary>
/// Provides the environment variables of a guest: the variables in the manifest and, for commands,
/// information about the invocation. The host's own variables are not included.
/// </summary>
internal static class GuestVariables
{
    /// <summary>Returns the environment of a guest, as <c>NAME=VALUE</c>.</summary>
    internal static IReadOnlyList<string> Of(GuestContext guest) =>
        [
            .. Pairs(guest, guest.App.Abi == GuestAbi.Command)
                .Select(variable => $"{variable.Name}={variable.Value}"),
        ];

    /// <summary>Returns the environment of a guest.</summary>
    internal static IEnumerable<(string Name, string Value)> Pairs(
        GuestContext guest,
        bool isCommand
    )
    {
        // Only WASI commands get information about the invocation as environment variables. Other
        // modules read it through a host function, because their instances can be reused and C
        // libraries read the environment only once.
        var variables =
            isCommand && guest.Call.Function.Wasi?.HasCleanEnvironment != true
                ? All(guest)
                : OfManifest(guest.Call);
        return isCommand && !guest.Call.Function.Secrets.IsEmpty
            ? GuestConfig.AddSecrets(guest, variables)
            : variables;
    }

    /// <summary>Returns the value of a variable. Null if there is none.</summary>
    internal static string? Find(GuestContext guest, string name)
    {
        foreach (var variable in All(guest))
        {
            if (variable.Name == name)
            {
                return variable.Value;
            }
        }

        return null;
    }

    private static IEnumerable<(string Name, string Value)> OfManifest(Invocation call) =>
        call.Function.Env.Select(variable => (variable.Key, variable.Value));

    private static IEnumerable<(string Name, string Value)> All(GuestContext guest)
    {
        var call = guest.Call;
        var request = call.HttpRequest;
        var type = call.Payload.ContentType ?? request?.ContentType;
        return OfManifest(call)
            .Concat(OfCall(call, type))
            .Concat(call.Event is { } cause ? OfEvent(call, cause) : [])
            .Concat(request is null ? [] : OfRequest(guest, request, type));
    }

    private static IEnumerable<(string Name, string Value)> OfCall(Invocation call, string? type)
    {
        yield return ("WAVERLESS_APP", call.Address.App);
        yield return ("WAVERLESS_FUNCTION", call.Address.Function);
        yield return ("WAVERLESS_TRIGGER", call.Trigger.ToString().ToLowerInvariant());
        yield return ("WAVERLESS_INVOCATION", Text(call.Id));
        yield return ("WAVERLESS_ATTEMPT", Text(call.Attempt));
        if (type is not null)
        {
            yield return ("WAVERLESS_CONTENT_TYPE", ReplaceNuls(type));
        }
    }

    private static IEnumerable<(string Name, string Value)> OfEvent(
        Invocation call,
        EventRecord cause
    )
    {
        yield return ("WAVERLESS_EVENT_ID", call.EventId.ToString());
        if (cause.Kind.IsKeyChange())
        {
            var found = new FunctionEvent(cause, call.EventId);
            yield return (
                "WAVERLESS_KEY",
                ReplaceNuls(Encoding.UTF8.GetString(cause.LocalKey.Span))
            );
            yield return ("WAVERLESS_REVISION", Text(found.Revision));
        }
        else if (cause.Kind == EventKind.Timer && TimerFiring.Of(cause) is { } firing)
        {
            yield return ("WAVERLESS_TIMER", ReplaceNuls(firing.Name));
            yield return ("WAVERLESS_SCHEDULED", $"{firing.Scheduled:yyyy-MM-ddTHH:mm:ss.fffZ}");
            yield return ("WAVERLESS_MISSED", Text(firing.Missed));
        }
    }

    /// <summary>
    /// Returns the variables that CGI programs expect for an HTTP request (RFC 3875).
    /// </summary>
    private static IEnumerable<(string Name, string Value)> OfRequest(
        GuestContext guest,
        IncomingRequest request,
        string? type
    )
    {
        yield return ("GATEWAY_INTERFACE", "CGI/1.1");
        yield return ("SERVER_PROTOCOL", "HTTP/1.1");
        yield return ("REQUEST_METHOD", request.Method);
        var target = request.Target;
        yield return ("SCRIPT_NAME", ReplaceNuls(HttpTarget.Decode(target?.BasePath ?? "")));
        yield return (
            "PATH_INFO",
            ReplaceNuls(target is null ? request.Path : HttpTarget.Decode(target.Path))
        );
        yield return ("QUERY_STRING", ReplaceNuls(request.Query));
        if (target is not null)
        {
            var query = request.Query.Length == 0 ? "" : $"?{request.Query}";
            yield return ("REQUEST_URI", ReplaceNuls(target.BasePath + target.Path + query));
            yield return ("HTTPS", target.Scheme == "https" ? "on" : "off");
        }

        if (request.Method != "GET" && (target is null || request.Method != "HEAD"))
        {
            if (LengthOf(guest, request) is { } length)
            {
                yield return ("CONTENT_LENGTH", Text(length));
            }

            yield return ("CONTENT_TYPE", ReplaceNuls(type ?? ""));
        }

        foreach (var (name, value) in request.Headers)
        {
            if (HasVariable(name))
            {
                yield return (
                    $"HTTP_{name.ToUpperInvariant().Replace('-', '_')}",
                    ReplaceNuls(value)
                );
            }
        }
    }

    /// <summary>Returns the length of the body. Null if it is unknown.</summary>
    /// <remarks>CGI libraries take a missing length for an empty body, so their body is measured.</remarks>
    private static long? LengthOf(GuestContext guest, IncomingRequest request) =>
        guest.Call.Function.MatchHttp(request.Method)
            is { IsCgi: true, Stream: not StreamMode.Duplex }
            ? GuestInput.Of(guest).Measure()
            : GuestInput.Of(guest).Length;

    /// <summary>Returns whether a request header is passed as a variable.</summary>
    /// <remarks>
    /// <c>Proxy</c> would set <c>HTTP_PROXY</c>, which lets a client choose the proxy for the program's
    /// outgoing requests. <c>X_User</c> would set the variable of <c>X-User</c>, which lets a client
    /// forge a header that a gateway sets or removes.
    /// </remarks>
    private static bool HasVariable(string header) =>
        !header.Equals("Proxy", StringComparison.OrdinalIgnoreCase)
        && header.All(static character => char.IsAsciiLetterOrDigit(character) || character == '-');

    /// <summary>
    /// Replaces NUL characters with spaces, because a NUL would end the variable's value.
    /// </summary>
    private static string ReplaceNuls(string text) => text.Replace('\0', ' ');

    private static string Text<T>(T number)
        where T : IFormattable => number.ToString(null, CultureInfo.InvariantCulture);
}
