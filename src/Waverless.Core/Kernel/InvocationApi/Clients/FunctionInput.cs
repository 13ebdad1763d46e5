using System.Buffers;
using System.Collections;
using System.ComponentModel;
using System.Globalization;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Primitives;
using Waverless.Apps;
using Waverless.Serialization;

namespace Waverless.Invocations;

/// <summary>
/// Arguments for a function that reads several parts of a request. Used by generated code.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class FunctionInput
{
    private readonly StringBuilder _query = new();
    private readonly List<KeyValuePair<string, string>> _headers = [];
    private Payload _payload;
    private Func<LossPolicy, ScriptPeer, JsonTypeInfo?, ReadOnlyMemory<byte>>? _writeJson;

    /// <summary>Type of the value in the payload. Null if the payload is not JSON.</summary>
    internal Type? JsonType { get; private set; }

    /// <summary>Adds a route value or a parameter of the query string.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="name">Name of the parameter.</param>
    /// <param name="value">The value. Null is omitted.</param>
    public FunctionInput Query<T>(string name, T value)
    {
        foreach (var text in TextsOf(value))
        {
            _query.Append(_query.Length == 0 ? "" : "&");
            _query
                .Append(Uri.EscapeDataString(name))
                .Append('=')
                .Append(Uri.EscapeDataString(text));
        }

        return this;
    }

    /// <summary>Adds a header.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="name">Name of the header.</param>
    /// <param name="value">The value. Null is omitted.</param>
    public FunctionInput Header<T>(string name, T value)
    {
        if (value is not null)
        {
            _headers.Add(KeyValuePair.Create(name, string.Join(',', TextsOf(value))));
        }

        return this;
    }

    /// <summary>Sets the payload to a string.</summary>
    /// <param name="text">The text. Null for no payload.</param>
    public FunctionInput Text(string? text) =>
        text is null ? this : With(Invocations.Payload.FromText(text));

    /// <summary>Sets the payload to bytes.</summary>
    /// <param name="bytes">The bytes. Null for no payload.</param>
    public FunctionInput Bytes(byte[]? bytes) => bytes is null ? this : Bytes(bytes.AsMemory());

    /// <summary>Sets the payload to bytes.</summary>
    /// <param name="bytes">The bytes.</param>
    public FunctionInput Bytes(ReadOnlyMemory<byte> bytes) => With(Invocations.Payload.From(bytes));

    /// <summary>Sets the payload to bytes in several segments.</summary>
    /// <param name="bytes">The bytes.</param>
    public FunctionInput Bytes(ReadOnlySequence<byte> bytes) =>
        With(Invocations.Payload.From(bytes));

    /// <summary>Serializes a value as JSON and uses it as the payload.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="value">The value.</param>
    /// <param name="type">Metadata for serializing the value.</param>
    public FunctionInput Json<T>(T value, JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(type);
        JsonType = typeof(T);
        _writeJson = (losses, peer, output) =>
            peer.Write(JsonCodec.WritePayload(value, type, losses), value, type, output);
        return this;
    }

    /// <summary>Serializes a value as JSON and uses it as the payload.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="value">The value. Null for no payload.</param>
    /// <param name="type">Metadata for serializing the value.</param>
    public FunctionInput Json<T>(T? value, JsonTypeInfo<T> type)
        where T : struct => value is { } present ? Json(present, type) : this;

    /// <summary>Sets the payload.</summary>
    /// <param name="payload">The payload.</param>
    public FunctionInput Payload(Payload payload) => With(payload);

    /// <summary>Returns the payload of the call, which contains all arguments.</summary>
    internal Payload ToPayload(
        LossPolicy losses,
        ScriptPeer peer = default,
        JsonTypeInfo? output = null
    )
    {
        if (_writeJson is null)
        {
            peer.Expect(output);
        }

        var body = _writeJson is null
            ? _payload
            : Invocations.Payload.From(_writeJson(losses, peer, output), WebJson.MediaType);
        return _query.Length == 0 && _headers.Count == 0
            ? body
            : RequestInput.ToPayload(_headers, _query.ToString(), body);
    }

    private FunctionInput With(in Payload payload)
    {
        (_payload, _writeJson) = (payload, null);
        return this;
    }

    /// <summary>
    /// Formats a value as a culture-independent string that the called function can parse.
    /// </summary>
    private static IEnumerable<string> TextsOf(object? value) =>
        value is Array or StringValues
            ? ((IEnumerable)value).Cast<object?>().Select(item => Format(item) ?? "")
        : Format(value) is { } text ? [text]
        : [];

    private static string? Format(object? value) =>
        value switch
        {
            null => null,
            Uri address => address.OriginalString,
            DateTime or DateTimeOffset or DateOnly or TimeOnly => ((IFormattable)value).ToString(
                "O",
                CultureInfo.InvariantCulture
            ),
            IFormattable formattable => formattable.ToString(null, CultureInfo.InvariantCulture),
            _ => value.ToString(),
        };
}
