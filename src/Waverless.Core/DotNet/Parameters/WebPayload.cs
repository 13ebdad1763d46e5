using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Decodes payloads. Payloads of HTTP requests are decoded with the charset of the request and the
/// JSON options of the host. All other payloads are decoded as UTF-8 and with the web defaults for
/// JSON.
/// </summary>
internal static class WebPayload
{
    /// <summary>
    /// Returns the JSON metadata for the payload and response of an invocation. For HTTP requests,
    /// this is the metadata from the host's JSON options.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="type">Default metadata, returned if the host's options do not apply.</param>
    public static JsonTypeInfo TypeOf(FunctionContext context, JsonTypeInfo type) =>
        context.HostJson is { } options
        && IsRequest(context)
        && options.TryGetTypeInfo(type.Type, out var own)
            ? own
            : type;

    /// <inheritdoc cref="TypeOf(FunctionContext, JsonTypeInfo)"/>
    public static JsonTypeInfo<T> TypeOf<T>(FunctionContext context, JsonTypeInfo<T> type) =>
        (JsonTypeInfo<T>)TypeOf(context, (JsonTypeInfo)type);

    /// <summary>Returns the contract that applies in place of a contract that code has passed.</summary>
    public static TInfo Resolve<TInfo>(FunctionContext context, TInfo declared)
        where TInfo : JsonTypeInfo =>
        IsRequest(context)
            ? (TInfo)context.Resources.Environment.Contracts.Replace(declared)
            : declared;

    /// <summary>
    /// Serializes a response. The response to an HTTP request is written as in a minimal API.
    /// </summary>
    /// <exception cref="NotSupportedException">The caller would read another value.</exception>
    public static byte[] Write<T>(FunctionContext context, T value, JsonTypeInfo type) =>
        !IsRequest(context) && !IsResponseIgnored(context) ? WriteForCode(context, value, type)
        : type is JsonTypeInfo<T> exact ? JsonSerializer.SerializeToUtf8Bytes(value, exact)
        : JsonSerializer.SerializeToUtf8Bytes(value, type);

    /// <summary>Returns whether the payload is a JSON <c>null</c> that .NET code has sent.</summary>
    public static bool IsNull(FunctionContext context) =>
        context.Payload.Bytes.Length == 4
        && !IsRequest(context)
        && IsJson(context)
        && TextOf(context) == "null";

    private static byte[] WriteForCode<T>(FunctionContext context, T value, JsonTypeInfo type)
    {
        var json = JsonCodec.Of(type).WritePayload(value, isDeclared: true, LossPolicy.RefuseStale);
        return ScriptPeer.Of((context.Host as INodeHost)?.Catalog, context.Call.CalledBy).IsTyped
            ? ScriptValues.ToScript(json, value, type).ToArray()
            : json;
    }

    private static bool IsUtf8(in ReadOnlySequence<byte> bytes, string decoded) =>
        !decoded.Contains('\uFFFD', StringComparison.Ordinal) || Utf8.IsValid(bytes.ToArray());

    private static bool IsResponseIgnored(FunctionContext context) =>
        context.Call.Event is { } cause && JobTag.Of(cause) is null;

    /// <summary>
    /// Returns the metadata of a result's run-time type, by which minimal APIs serialize it. Null if the
    /// declared type applies.
    /// </summary>
    public static JsonTypeInfo? SubtypeOf(
        FunctionContext context,
        object? value,
        JsonTypeInfo declared
    ) =>
        value?.GetType() is { } type
        && type != declared.Type
        && declared is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
        && IsRequest(context)
        && (
            declared.Options.TryGetTypeInfo(type, out var own)
            || context.HostJson?.TryGetTypeInfo(type, out own) == true
        )
            ? own
            : null;

    /// <summary>Returns the payload as text, decoded with the charset of the request.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The charset is unknown, or the payload is not valid text in that charset.
    /// </exception>
    public static string TextOf(FunctionContext context)
    {
        var bytes = context.Payload.Bytes;
        if (!IsRequest(context))
        {
            var text = Encoding.UTF8.GetString(bytes);
            return context.Call.Function.IsStage && !IsUtf8(bytes, text)
                ? throw new InvocationRefusedException(
                    InvocationStatus.BadPayload,
                    $"The input of '{context.Call.Address}' is not valid UTF-8. Convert it, or read bytes."
                )
                : text;
        }

        var encoding =
            Charset.Of(context.Payload.ContentType, out var name)
            ?? throw Reject(context, $"has the unknown charset '{name}'; expected UTF-8");
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            throw Reject(
                context,
                $"is not valid text in '{name}'; expected a Content-Type header with the correct "
                    + "charset, such as 'text/plain; charset=iso-8859-1'"
            );
        }
    }

    /// <summary>Returns the bytes of a JSON payload in UTF-8.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is not valid text in the charset of the request.
    /// </exception>
    public static ReadOnlySequence<byte> Utf8Of(FunctionContext context)
    {
        var isUtf8 =
            !IsRequest(context) || Charset.Of(context.Payload.ContentType, out _) is UTF8Encoding;
        return isUtf8
            ? context.Payload.Bytes
            : new ReadOnlySequence<byte>(Encoding.UTF8.GetBytes(TextOf(context)));
    }

    /// <summary>
    /// Returns the argument for a <c>string</c> parameter. The first matching rule applies:
    /// <list type="number">
    /// <item>If the call has the query parameter <paramref name="name"/>, returns its value.</item>
    /// <item>If the payload is marked as JSON and is a JSON string, returns the decoded string.</item>
    /// <item>Otherwise, returns the payload as text.</item>
    /// </list>
    /// For a request without a body, the payload is the query string.
    /// </summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is not valid text in the charset of the request.
    /// </exception>
    public static string ArgumentOf(FunctionContext context, string? name)
    {
        PayloadMatch.Demand(context.Input, context.Inputs);
        var text = TextOf(context);
        if (string.IsNullOrEmpty(name) && IsStrict(context))
        {
            return (text.AsSpan().TrimStart() is ['"', ..] ? StringOf(text) : null)
                ?? throw Reject(context, "cannot be read; expected a JSON string");
        }

        return name is not null
            && (IsRequest(context) || context is { Query: not null, Call.LoadedQuery: null })
            && QueryValueOf(context, name) is { } member
                ? member
            : IsJson(context) && text.AsSpan().TrimStart() is ['"', ..] ? StringOf(text) ?? text
            : text;
    }

    /// <summary>
    /// Returns whether the payload comes from an HTTP request, including requests that are
    /// processed as a message.
    /// </summary>
    public static bool IsRequest(FunctionContext context) =>
        context.Call.Trigger == TriggerKind.Http || Has(context, EventFlags.Request);

    /// <summary>Returns whether input is refused wherever a minimal API refuses it.</summary>
    public static bool IsStrict(FunctionContext context) =>
        IsRequest(context) && !EarlierRequests.Includes(context);

    /// <summary>
    /// Returns the value of a query parameter. Null if the request does not contain the parameter.
    /// </summary>
    public static string? QueryValueOf(FunctionContext context, string name) =>
        QueryValuesOf(context, name) is [var first, ..] ? first : null;

    /// <summary>Returns all values of a query parameter, in their order.</summary>
    public static IReadOnlyList<string> QueryValuesOf(FunctionContext context, string name) =>
        (context.Query ?? (IsQuery(context) ? TextOf(context) : null)) is { } query
            ? RequestValues.FindInQuery(query, name, IsRequest(context))
            : Array.Empty<string>();

    /// <summary>
    /// Returns whether an HTTP request has no payload to bind to a parameter. An empty payload
    /// always counts as absent. A request without a body uses its query string as the payload. That
    /// payload also counts as absent if it contains <c>name=value</c> pairs, and is not JSON.
    /// </summary>
    public static bool IsAbsent(FunctionContext context) =>
        IsRequest(context)
        && (
            context.Payload.Bytes.IsEmpty
            || (
                IsQuery(context)
                && context.Payload.Bytes.FirstSpan is not [(byte)'[' or (byte)'{' or (byte)'"', ..]
                && context.Payload.Bytes.PositionOf((byte)'=') is not null
            )
        );

    /// <summary>Returns whether the payload is marked as JSON.</summary>
    public static bool IsJson(FunctionContext context) =>
        context.Payload.ContentType is { } type
            ? JsonSyntax.IsJsonType(type)
            : Has(context, EventFlags.JsonRequest);

    /// <summary>Returns whether the payload is the query string of a request.</summary>
    private static bool IsQuery(FunctionContext context) =>
        context.Query is null
        && (
            Has(context, EventFlags.Query)
            || context.Payload.ContentType is null && HttpHead.HasNoBody(context.Call.Request)
        );

    private static bool Has(FunctionContext context, EventFlags flag) =>
        context.Input.Event is { } cause && (cause.Flags & flag) != 0;

    /// <summary>
    /// Parses a JSON string. Returns null if the text is not a valid JSON string.
    /// </summary>
    private static string? StringOf(string json)
    {
        try
        {
            using var parsed = JsonDocument.Parse(json);
            return parsed.RootElement.GetString();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }

    private static InvocationRefusedException Reject(FunctionContext context, string reason) =>
        new(InvocationStatus.BadPayload, $"The payload of '{context.Address}' {reason}.");
}
