using System.Globalization;
using System.Text.Json;
using System.Text.Unicode;
using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>One line of an export. Its methods throw an error that names the line.</summary>
internal sealed class ImportLine
{
    /// <summary>Maximum length of a member other than a value, and of a member's name.</summary>
    private const int TextBytesMax = 1024 * 1024;

    private const int MembersMax = 32;

    /// <summary>The <see cref="Type"/> of a line with the next part of an event's payload.</summary>
    public const string PayloadType = "payload";

    private static readonly Dictionary<string, string[]> Members = new()
    {
        ["waverless"] = ["version", "app", "tenant", "created", "stores"],
        ["key"] = ["app", "key", "keyBase64", "expires", "json", "text", "base64"],
        ["blob"] = ["app", "key", "keyBase64", "expires", "length", "contentType", "fileName"],
        ["chunk"] = ["text", "base64"],
        ["index"] = ["app", "entities"],
        ["work"] = ["app", "kind", "layout", "base64", "missing"],
        ["end"] = ["work"],
    };

    private static readonly string[] TimeFormats =
    [
        "yyyy-MM-ddTHH:mm:ss.FFFFFFFzzz",
        "yyyy-MM-ddTHH:mm:ss.FFFFFFFzz",
        "yyyy-MM-ddTHH:mmzzz",
    ];

    // Parts of the line. A JsonDocument would need several times its size.
    private readonly Dictionary<string, ReadOnlyMemory<byte>> _members = [];

    public ImportLine(long number, long offset, ReadOnlyMemory<byte> bytes)
    {
        (Number, Offset) = (number, offset);
        if (!Utf8.IsValid(bytes.Span) || bytes.Span.Contains((byte)0))
        {
            throw Error("The line is not UTF-8. Unpack the file, or save the file as UTF-8.");
        }

        try
        {
            ReadMembers(bytes);
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            var column = ((invalid as JsonException)?.BytePositionInLine ?? 0) + 1;
            throw Error(
                $"The JSON is not valid at byte {column}; expected one complete object on each line."
            );
        }

        Type = Text("type") ?? "";
        if (!Members.TryGetValue(Type, out var known))
        {
            throw Error($"'type' is '{Type}'; expected one of {string.Join(", ", Members.Keys)}.");
        }

        if (Type == "waverless" && Integer("version") != 1)
        {
            throw Error("'version' is not 1. The export of a later version needs a later release.");
        }

        if (
            _members.Keys.FirstOrDefault(name => name != "type" && !known.Contains(name)) is
            { } unknown
        )
        {
            throw Error(
                $"The member '{unknown}' is unknown; expected {string.Join(", ", ["type", .. known])}."
            );
        }

        // The bytes of a large payload are lines of work, so that a filter removes them with their event.
        Type = Type == "work" && Text("kind") == "chunk" ? PayloadType : Type;
    }

    public long Number { get; }

    /// <summary>Position of the line in its file.</summary>
    public long Offset { get; }

    public string Type { get; }

    public KvKey Key => new(Bytes("key", "keyBase64"));

    public byte[] Value => field ??= Bytes("json", "text", "base64");

    /// <summary>Expiry time in Unix milliseconds. 0 if the key does not expire.</summary>
    public long DeadlineMs =>
        Text("expires") is not { } text ? 0
        : DateTimeOffset.TryParseExact(
            text.Replace(' ', 'T').Replace("Z", "+00:00", StringComparison.Ordinal),
            TimeFormats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out var time
        )
            ? Math.Max(1, time.ToUnixTimeMilliseconds())
        : throw Error(
            $"'expires' is '{text}'; expected a time with its zone, such as 2030-01-31T12:00:00Z."
        );

    public static InvalidDataException Error(long number, string reason) =>
        new($"Nothing was imported. Line {number}: {reason}");

    public InvalidDataException Error(string reason) => Error(Number, reason);

    /// <summary>Returns null if the member is missing or null.</summary>
    public string? Text(string name)
    {
        try
        {
            return Has(name) ? Open(name).GetString() : null;
        }
        catch (InvalidOperationException)
        {
            throw NotText(name);
        }
    }

    /// <summary>Returns null if the member is missing or null.</summary>
    public long? Integer(string name) =>
        !Has(name) ? null
        : Open(name) is { TokenType: JsonTokenType.Number } value
        && value.TryGetDecimal(out var number)
        && decimal.IsInteger(number)
        && number is >= 0 and <= long.MaxValue
            ? (long)number
        : throw Error($"'{name}' is not valid; expected a whole number without quotation marks.");

    /// <summary>Returns null if the member is missing or null.</summary>
    public string[]? Texts(string name) =>
        !Has(name) ? null
        : JsonElement.Parse(_members[name].Span, new() { MaxDepth = 128 })
            is { ValueKind: JsonValueKind.Array } value
        && value.EnumerateArray().All(item => item.ValueKind == JsonValueKind.String)
            ? [.. value.EnumerateArray().Select(item => item.GetRawText().Trim('"'))]
        : throw Error($"'{name}' is not valid; expected an array of names in quotation marks.");

    private bool Has(string name) =>
        _members.TryGetValue(name, out var value) && !value.Span.SequenceEqual("null"u8);

    private void ReadMembers(ReadOnlyMemory<byte> bytes)
    {
        var reader = new Utf8JsonReader(bytes.Span, new JsonReaderOptions { MaxDepth = 128 });
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
        {
            throw new JsonException();
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueSpan.Length > TextBytesMax || _members.Count == MembersMax)
            {
                throw Error(
                    "The line has unknown members. Put the members of a value into 'json'."
                );
            }

            var name = reader.GetString()!;
            reader.Read();
            var start = (int)reader.TokenStartIndex;
            reader.Skip();
            var value = bytes[start..(int)reader.BytesConsumed];
            if (value.Length > TextBytesMax && name is not ("json" or "text" or "base64"))
            {
                throw Error(
                    $"'{name}' has more than {TextBytesMax} bytes. Shorten or remove the member."
                );
            }

            if (!_members.TryAdd(name, value))
            {
                throw Error($"'{name}' is given twice; expected once.");
            }
        }

        // Throws if anything follows the object.
        reader.Read();
    }

    private Utf8JsonReader Open(string name)
    {
        var reader = new Utf8JsonReader(_members[name].Span);
        reader.Read();
        return reader;
    }

    private byte[] Decode(string name)
    {
        try
        {
            var reader = Open(name);
            if (name is "key" or "text")
            {
                var text = new byte[reader.ValueSpan.Length];
                Array.Resize(ref text, reader.CopyString(text));
                return text;
            }

            return reader.TryGetBytesFromBase64(out var bytes)
                ? bytes
                : throw Error($"'{name}' is not valid; expected Base64 with its padding.");
        }
        catch (InvalidOperationException)
        {
            throw NotText(name);
        }
    }

    private InvalidDataException NotText(string name) =>
        Error($"'{name}' is not valid; expected Unicode text in quotation marks.");

    private byte[] Bytes(params string[] names) =>
        Array.FindAll(names, Has) switch
        {
            ["json"] => _members["json"].ToArray(),
            [var name] => Decode(name),
            _ => throw Error(
                $"The line needs exactly one of {string.Join(", ", names.Intersect(Members[Type]))}."
            ),
        };
}
