using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Runtime;

namespace Waverless.Invocations;

/// <summary>
/// HTTP request that started a function. A request that was queued as a message lacks the headers
/// <c>Authorization</c>, <c>Cookie</c> and <c>Proxy-Authorization</c>.
/// </summary>
/// <param name="Method">Method, such as <c>GET</c>.</param>
/// <param name="Path">Path without the query string.</param>
/// <param name="Query">Query string without the question mark.</param>
/// <param name="Headers">Headers. Values with the same name are joined.</param>
public sealed record IncomingRequest(
    string Method,
    string Path,
    string Query,
    ImmutableArray<KeyValuePair<string, string>> Headers
)
{
    /// <summary>
    /// Headers with credentials. They are not stored, so requests that are processed later do not
    /// have them.
    /// </summary>
    private static readonly string[] _secretHeaders =
    [
        "Authorization",
        "Cookie",
        "Proxy-Authorization",
    ];

    /// <summary>Media type of the body. Null if the request has none.</summary>
    public string? ContentType => RequestValues.Find(Headers, "Content-Type");

    /// <inheritdoc cref="HttpHead.Target"/>
    internal HttpTarget? Target { get; init; }

    /// <summary>Returns the value of a header. Null if the request has no such header.</summary>
    /// <param name="name">Name of the header, in any case.</param>
    public string? FindHeader(string name) => RequestValues.Find(Headers, name);

    /// <summary>Removes the headers that an app may not read.</summary>
    internal IncomingRequest Within(AppBoundary boundary) =>
        this with
        {
            Headers = Headers.RemoveAll(header => !boundary.MayRead(header.Key)),
        };

    /// <summary>Returns the request that was queued as an event. Null for other events.</summary>
    /// <param name="item">An event of an invocation.</param>
    public static IncomingRequest? Of(FunctionEvent item)
    {
        ArgumentNullException.ThrowIfNull(item);
        return Of(item.Record);
    }

    /// <summary>Returns the request that started an invocation. Null if there is none.</summary>
    internal static IncomingRequest? Of(Invocation call) =>
        call switch
        {
            { Request: { HttpMethod: { } method } request } => new(
                method,
                request.HttpPath ?? "",
                request.HttpHead?.Query ?? QueryOf(request),
                request.HttpHead?.Headers ?? []
            )
            {
                Target = request.HttpHead?.Target,
            },
            { LoadedQuery: { } query } => new("POST", $"/{call.Address}", query, []),
            { Event: { } record } => Of(record),
            _ => null,
        };

    /// <summary>Returns the request that a message contains. Null if there is none.</summary>
    internal static IncomingRequest? Of(EventRecord record) =>
        record.Kind == EventKind.Message
        && EventHeaders.RequestIn(record.Key) is { IsEmpty: false } text
            ? Read(text)
            : null;

    /// <summary>
    /// Serializes an HTTP request so that it can be stored with a queued message. Returns an empty
    /// array if the function does not read requests.
    /// </summary>
    internal static byte[] ToMessage(InvocationRequest request) =>
        request is { HttpMethod: { } method, HttpHead: { IsQueryOnly: false } head }
            ? Write(
                new(method, request.HttpPath ?? "", head.Query, head.Headers)
                {
                    Target = head.Target,
                }
            )
            : [];

    /// <summary>
    /// Reads the query string from the payload. For HTTP methods without a body, such as GET, the
    /// payload holds the query string. Returns an empty string for other methods.
    /// </summary>
    private static string QueryOf(InvocationRequest request) =>
        HttpHead.HasNoBody(request) ? Encoding.UTF8.GetString(request.Payload.Bytes) : "";

    private static byte[] Write(IncomingRequest request)
    {
        var into = new ArrayBufferWriter<byte>(512);
        using (var json = new Utf8JsonWriter(into))
        {
            json.WriteStartObject();
            json.WriteString("method", request.Method);
            json.WriteString("path", request.Path);
            json.WriteString("query", request.Query);
            if (request.Target is { } target)
            {
                json.WriteString("scheme", target.Scheme);
                json.WriteString("base", target.BasePath);
                json.WriteString("below", target.Path);
            }

            json.WriteStartObject("headers");
            foreach (var (name, value) in request.Headers)
            {
                if (!_secretHeaders.Contains(name, StringComparer.OrdinalIgnoreCase))
                {
                    json.WriteString(name, value);
                }
            }

            json.WriteEndObject();
            json.WriteEndObject();
        }

        return into.WrittenSpan.ToArray();
    }

    private static IncomingRequest Read(ReadOnlyMemory<byte> text)
    {
        using var json = JsonDocument.Parse(text);
        var root = json.RootElement;
        return new(
            root.GetProperty("method").GetString()!,
            root.GetProperty("path").GetString()!,
            root.GetProperty("query").GetString()!,
            [
                .. root.GetProperty("headers")
                    .EnumerateObject()
                    .Select(header => KeyValuePair.Create(header.Name, header.Value.GetString()!)),
            ]
        )
        {
            Target = root.TryGetProperty("below", out var below)
                ? new(
                    root.GetProperty("scheme").GetString()!,
                    root.GetProperty("base").GetString()!,
                    below.GetString()!
                )
                : null,
        };
    }
}
