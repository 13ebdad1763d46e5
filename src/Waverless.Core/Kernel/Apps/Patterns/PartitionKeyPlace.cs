using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Apps;

/// <summary>A part of a function's input.</summary>
internal enum KeyInputPart
{
    Route,
    Query,
    Header,
    Claim,
    Payload,
}

/// <summary>A value in a function's input that contains the partition key.</summary>
/// <param name="Part">Part of the input.</param>
/// <param name="Name">Name of the value.</param>
/// <param name="Type">Type of the value.</param>
internal sealed record PartitionKeyPlace(KeyInputPart Part, string Name, Type Type)
{
    /// <summary>Path of a payload that is the key itself.</summary>
    public const string WholePayload = "$";

    public static readonly FoundKey Empty = new(Error: "is empty; expected a value");

    public static readonly FoundKey NotJson = new(
        Error: "cannot be read, because the payload is not valid JSON"
    );

    private static readonly FoundKey Twice = new(
        Error: "is given more than once; expected one value"
    );

    /// <summary>The JSON names of each member on the way to the key. Empty for the whole payload.</summary>
    public ImmutableArray<string[]> Path { get; init; } = [];

    /// <summary>Whether HTTP requests can supply the key only in this place.</summary>
    public bool IsExclusive { get; init; }

    /// <summary>Whether the payload's type ignores the member when it is deserialized.</summary>
    public bool IsComputed { get; init; }

    /// <inheritdoc cref="AppManifest.KeyType"/>
    public Type? AppKeyType { get; init; }

    /// <summary>The JSON names of the value in an id. Null if the type wraps no value.</summary>
    private string[]? Wrapped =>
        TypedId.Of(Type) is { IsWrapper: true, JsonName: var name }
            ? [name, .. JsonDialect.Policies.Select(policy => policy?.ConvertName(name) ?? name)]
            : null;

    /// <summary>The text of the default of an integer or a GUID. Null for other types.</summary>
    public string? DefaultText =>
        (TypedId.Of(Type)?.ValueType ?? Type) switch
        {
            { IsPrimitive: true } => "0",
            var type when type == typeof(Guid) => "00000000-0000-0000-0000-000000000000",
            _ => null,
        };

    /// <summary>Returns the place of a member in a payload of an unknown type.</summary>
    public static PartitionKeyPlace OfMember(string path) =>
        new(KeyInputPart.Payload, path, typeof(string))
        {
            Path = path == WholePayload ? [] : [.. path.Split('.').Select(name => new[] { name })],
        };

    public static bool Supports(Type type) =>
        TypedId.IsKeyType(type) || type.IsEnum || TypedId.Of(type) is not null;

    /// <summary>Returns the standard spelling of a value of a type. Other text stays unchanged.</summary>
    public static string Respell(string text, Type? type) =>
        type is null ? text : Format(text, type, isOfRequest: false) ?? text;

    /// <summary>Converts any spelling of a value to the value's key.</summary>
    /// <remarks>The text of an id in a request can differ from the text of its value.</remarks>
    public FoundKey Parse(string text, bool isOfRequest)
    {
        if (text.Length == 0)
        {
            return Empty;
        }

        var value =
            Type == typeof(string) ? Respell(text, AppKeyType) : Format(text, Type, isOfRequest);
        return value is { Length: > 0 }
            ? new(PartitionKeyText.Encode(value), value)
            : new(Error: $"is not valid; expected a value of type {Type.Name}");
    }

    public FoundKey Read(in KeyInput input, ReadOnlySpan<byte> payload) =>
        Part switch
        {
            KeyInputPart.Route when input.Values?.Route is { } route => Parse(
                RequestValues.Find(route, Name)
            ),

            // Calls that have no route pass route values in the query string.
            KeyInputPart.Route or KeyInputPart.Query => ParseOnly(
                RequestValues.FindInQuery(input.Query ?? "", Name, isStrict: false)
            ),
            KeyInputPart.Header => ParseOnly(
                RequestValues.Find(input.Values?.Headers ?? [], Name)?.Split(',') ?? []
            ),
            KeyInputPart.Claim => ParseOnly([
                .. ClaimValues.Of(input.Values?.User, Name).Distinct(),
            ]),
            _ when input.IsUnread => new(NeedsPayload: true),
            _ when payload.IsEmpty || (input.IsQueryPayload && payload.Contains((byte)'=')) =>
                default,
            _ => InPayload(payload.StartsWith("\uFEFF"u8) ? payload[3..] : payload),
        };

    /// <summary>Reads a value that receives the key. A member with its type's default is empty.</summary>
    /// <remarks>A client that leaves a member of a value type unset still serializes the member.</remarks>
    public FoundKey ReadCopy(in KeyInput input, ReadOnlySpan<byte> payload)
    {
        var found = Read(input, payload);
        return !Path.IsEmpty && found.Text is { } text && text == DefaultText ? Empty : found;
    }

    /// <summary>Returns whether a form field is empty, or has the default of its type.</summary>
    public bool IsUnset(string? field, Type? type) =>
        string.IsNullOrEmpty(field)
        || (
            type is not null
            && (this with { Type = Nullable.GetUnderlyingType(type) ?? type })
                is { DefaultText: { } unset } typed
            && typed.Parse(field).Text == unset
        );

    public override string ToString() =>
        Part switch
        {
            KeyInputPart.Route => $"the route value '{Name}'",
            KeyInputPart.Query => $"the query parameter '{Name}'",
            KeyInputPart.Header => $"the header '{Name}'",
            KeyInputPart.Claim => $"the claim '{Name}'",
            _ => Path.IsEmpty ? "the payload" : $"the payload member '{Name}'",
        };

    private static string? Format(string text, Type type, bool isOfRequest)
    {
        var culture = CultureInfo.InvariantCulture;
        if (type == typeof(string))
        {
            return text;
        }

        if (type == typeof(Guid))
        {
            return Guid.TryParse(text, out var id) ? id.ToString("D") : null;
        }

        if (type == typeof(DateOnly))
        {
            return DateOnly.TryParse(text, culture, out var day)
                ? day.ToString("O", culture)
                : null;
        }

        if (!type.IsPrimitive && TypedId.Of(type) is { } typed)
        {
            return typed.TextOf(isOfRequest ? typed.FromRequest(text) : typed.FromValue(text));
        }

        if (!type.IsEnum)
        {
            return Int128.TryParse(text, culture, out var number) ? number.ToString(culture) : null;
        }

        // A naming policy can separate the words of a member's name.
        return
            Enum.TryParse(type, text, ignoreCase: true, out var member)
            || Enum.TryParse(
                type,
                string.Concat(text.Split('_', '-')),
                ignoreCase: true,
                out member
            )
            ? member.ToString()
            : null;
    }

    private FoundKey Parse(string? text) => text is null ? default : Parse(text, isOfRequest: true);

    public FoundKey ParseOnly(IReadOnlyList<string> values) =>
        values switch
        {
            [] => default,
            [var only] => Parse(only),
            _ => Twice,
        };

    private FoundKey InPayload(ReadOnlySpan<byte> payload)
    {
        var isWrapped =
            Path.IsEmpty && payload.TrimStart(" \t\r\n"u8).StartsWith("{"u8) && Wrapped is not null;
        if (
            Path.IsEmpty
            && !isWrapped
            && !(payload.Contains((byte)'"') && WebJson.IsJsonString(payload))
        )
        {
            return Parse(Encoding.UTF8.GetString(payload));
        }

        try
        {
            // The function's own options decide whether the payload is acceptable.
            var json = new Utf8JsonReader(
                payload,
                new JsonReaderOptions
                {
                    AllowTrailingCommas = true,
                    CommentHandling = JsonCommentHandling.Skip,
                    MaxDepth = int.MaxValue,
                }
            );
            json.Read();
            return InValue(ref json, 0);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return NotJson;
        }
    }

    private FoundKey InValue(ref Utf8JsonReader json, int depth)
    {
        var isObject = json.TokenType == JsonTokenType.StartObject;
        var names =
            depth < Path.Length ? Path[depth]
            : depth == Path.Length && isObject ? Wrapped
            : null;
        if (names is null)
        {
            return json.TokenType switch
            {
                JsonTokenType.Null => default,
                JsonTokenType.String => Parse(json.GetString()!, isOfRequest: depth == Path.Length),
                JsonTokenType.Number => Parse(
                    Encoding.UTF8.GetString(json.ValueSpan),
                    isOfRequest: false
                ),
                _ => new(Error: "is not valid; expected a JSON string or number"),
            };
        }

        FoundKey? found = null;
        while (isObject && json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            var isOnPath = HasName(ref json, names);
            json.Read();
            if (isOnPath)
            {
                found = found is null ? InValue(ref json, depth + 1) : Twice;
            }

            json.Skip();
        }

        return found ?? default;
    }

    private static bool HasName(ref Utf8JsonReader json, string[] names)
    {
        var decoded =
            json.ValueIsEscaped || !Ascii.IsValid(json.ValueSpan) ? json.GetString() : null;
        foreach (var name in names)
        {
            if (
                decoded?.Equals(name, StringComparison.OrdinalIgnoreCase)
                ?? Ascii.EqualsIgnoreCase(json.ValueSpan, name)
            )
            {
                return true;
            }
        }

        return false;
    }
}
