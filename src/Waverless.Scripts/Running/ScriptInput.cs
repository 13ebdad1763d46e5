using System.Buffers;
using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Waverless.Binary;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Scripts.Operations;
using Waverless.Serialization;

namespace Waverless.Scripts.Running;

/// <summary>The first argument of a script's function: JSON, or bytes. Empty if there is none.</summary>
internal readonly record struct ScriptInput(ReadOnlyMemory<byte> Bytes, bool IsBinary = false)
{
    /// <summary>Maximum nesting of JSON input.</summary>
    public const int DepthMax = 256;

    /// <summary>Maximum number of values in a query string or form.</summary>
    public const int FieldsMax = 10_000;

    /// <param name="app">The script's app.</param>
    /// <param name="call">The invocation.</param>
    /// <param name="record">The event to process. Null for a call.</param>
    /// <exception cref="InvocationRefusedException">The payload does not match its media type.</exception>
    public static ScriptInput Of(ScriptEnvironment app, Invocation call, EventRecord? record)
    {
        if (record is not null && call.Function.Gather is { IsGrouped: true })
        {
            return new(record.Body);
        }

        if (record is not null && call.Function.IsStage)
        {
            // A part with one line of JSON must not have another type than a part with two.
            var isBinary = call.Function.Split is { IsBinary: true };
            return OfBody(record.Body, isBinary ? "application/octet-stream" : "text/plain");
        }

        if (record is not null)
        {
            return record.Kind.IsKeyChange()
                ? OfKey(record, app.MarkEntity(call, new(record.LocalKey), record.Payload))
                : OfEvent(record);
        }

        var payload = RequestInput.PayloadOf(call);
        var body = payload.Bytes.IsSingleSegment ? payload.Bytes.First : payload.Bytes.ToArray();
        if (payload.ContentType is null && HttpHead.HasNoBody(call.Request))
        {
            return OfFields(body.Span);
        }

        // A typed client sends the parameters besides the payload as a query string and headers.
        if (RequestInput.HasArguments(call))
        {
            throw Reject("has several arguments; a script takes one. Pass an object");
        }

        return OfBody(body, payload.ContentType);
    }

    private static ScriptInput OfEvent(EventRecord record) =>
        record.Flags.HasFlag(EventFlags.JsonRequest) ? OfBody(record.Body, WebJson.MediaType)
        : IncomingRequest.Of(record) is not { } request ? OfBody(record.Body, null)
        : HttpHead.HasNoBody(request.Method) ? OfFields(Encoding.UTF8.GetBytes(request.Query))
        : OfBody(record.Body, request.ContentType);

    private static ScriptInput OfKey(EventRecord record, ReadOnlyMemory<byte> value)
    {
        var hasValue = record.Flags.HasFlag(EventFlags.HasValue);
        if (!Utf8.IsValid(record.LocalKey.Span) || (hasValue && !Utf8.IsValid(value.Span)))
        {
            throw Reject("has a key or value that is not UTF-8. Read binary values from the store");
        }

        return Write(json =>
        {
            json.WriteStartObject();
            json.WriteString("key", record.LocalKey.Span);
            if (hasValue && FindJsonError(value.Span) is null)
            {
                json.WritePropertyName("value");
                json.WriteRawValue(value.Span, skipInputValidation: true);
            }
            else if (hasValue)
            {
                json.WriteString("value", value.Span);
            }

            json.WriteEndObject();
        });
    }

    private static ScriptInput OfBody(ReadOnlyMemory<byte> body, string? type)
    {
        var name = type.AsSpan();
        name = (name.IndexOf(';') is >= 0 and var end ? name[..end] : name).Trim();
        const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;
        if (
            name.StartsWith("text/", AnyCase)
            || name.EndsWith("/xml", AnyCase)
            || name.EndsWith("+xml", AnyCase)
        )
        {
            return OfText(ToUtf8(body, type));
        }

        if (body.IsEmpty)
        {
            return default;
        }

        if (type is not null && JsonSyntax.IsJsonType(type))
        {
            body = ToUtf8(body, type);
            return OfJson(
                body.Span.StartsWith(Encoding.UTF8.Preamble)
                    ? body[Encoding.UTF8.Preamble.Length..]
                    : body
            );
        }

        if (name.Equals("application/x-www-form-urlencoded", AnyCase))
        {
            // curl -d sends JSON with this media type. A real form escapes braces and quotes.
            body = ToUtf8(body, type);
            return
                body.Span.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[' or (byte)'"', ..]
                || !body.Span.Contains((byte)'=')
                ? OfJson(body)
                : OfFields(body.Span);
        }

        return !name.IsEmpty || !Utf8.IsValid(body.Span) ? new(body, IsBinary: true)
            : FindJsonError(body.Span) is null ? new(body)
            : OfText(body);
    }

    private static ScriptInput OfJson(ReadOnlyMemory<byte> json) =>
        FindJsonError(json.Span) is { } error
            ? throw Reject($"is not valid JSON: {error.TrimEnd('.')}")
            : new(json);

    private static ScriptInput OfText(ReadOnlyMemory<byte> text) =>
        Write(json => json.WriteStringValue(text.Span));

    private static ScriptInput OfFields(ReadOnlySpan<byte> query)
    {
        if (query.Count((byte)'&') >= FieldsMax)
        {
            throw Reject($"has more than {FieldsMax} fields. Send JSON instead");
        }

        List<(string Name, string Value)> fields = [];
        foreach (var range in query.Split((byte)'&'))
        {
            if (query[range] is { IsEmpty: false } pair)
            {
                var equals = pair.IndexOf((byte)'=');
                fields.Add(
                    equals < 0
                        ? (Unescape(pair), "")
                        : (Unescape(pair[..equals]), Unescape(pair[(equals + 1)..]))
                );
            }
        }

        return Write(json =>
        {
            json.WriteStartObject();
            foreach (var values in fields.GroupBy(pair => pair.Name, pair => pair.Value))
            {
                if (values.Count() == 1)
                {
                    json.WriteString(values.Key, values.First());
                    continue;
                }

                json.WriteStartArray(values.Key);
                values.ToList().ForEach(json.WriteStringValue);
                json.WriteEndArray();
            }

            json.WriteEndObject();
        });
    }

    private static string Unescape(ReadOnlySpan<byte> text) =>
        Encoding.UTF8.GetString(
            ToUtf8(WebUtility.UrlDecodeToBytes(text.ToArray(), 0, text.Length), null).Span
        );

    private static ReadOnlyMemory<byte> ToUtf8(ReadOnlyMemory<byte> text, string? type)
    {
        var encoding =
            Charset.Of(type, out var name)
            ?? throw Reject($"has the unknown charset '{name}'; expected UTF-8");
        try
        {
            return encoding is UTF8Encoding && Utf8.IsValid(text.Span)
                ? text
                : Encoding.UTF8.GetBytes(encoding.GetString(text.Span));
        }
        catch (DecoderFallbackException)
        {
            throw Reject($"is not valid text in '{name}'");
        }
    }

    private static string? FindJsonError(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = DepthMax + 1 });
        try
        {
            while (reader.Read())
            {
                if (
                    reader is
                    {
                        CurrentDepth: DepthMax,
                        TokenType: JsonTokenType.StartArray or JsonTokenType.StartObject
                    }
                )
                {
                    throw Reject($"is nested more than {DepthMax} levels deep");
                }
            }

            return null;
        }
        catch (JsonException invalid)
        {
            return invalid.Message;
        }
    }

    private static ScriptInput Write(Action<Utf8JsonWriter> write)
    {
        var into = new ArrayBufferWriter<byte>();
        using (
            var json = new Utf8JsonWriter(
                into,
                new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }
            )
        )
        {
            write(json);
        }

        return new(into.WrittenMemory);
    }

    private static InvocationRefusedException Reject(string reason) =>
        new(InvocationStatus.BadPayload, $"The input {reason}.");
}
