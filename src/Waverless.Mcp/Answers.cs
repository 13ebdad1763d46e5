using System.Globalization;
using System.Net.Mail;
using System.Text.Json;
using System.Text.RegularExpressions;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;
using static ModelContextProtocol.Protocol.ElicitRequestParams;

namespace Waverless.Mcp;

/// <summary>Reads a client's answer, and checks it against the schema of its question.</summary>
internal static partial class Answers
{
    /// <exception cref="McpProtocolException">The response does not answer the question.</exception>
    public static ElicitResult Read(
        string key,
        InputResponse response,
        ElicitRequestParams question
    )
    {
        var answer = Parse(response);
        var error = answer switch
        {
            { Action: "accept" } => FindError(answer.Content, question.RequestedSchema ?? new()),
            { Action: "decline" or "cancel" } => null,
            _ => "it is not the result of an elicitation",
        };
        return error is null
            ? answer!
            : throw new McpProtocolException(
                $"The response '{key}' is not valid: {error}.",
                McpErrorCode.InvalidParams
            );
    }

    private static ElicitResult? Parse(InputResponse response)
    {
        try
        {
            return
                response.RawValue is { ValueKind: JsonValueKind.Object } raw
                && raw.TryGetProperty("action", out _)
                ? response.Deserialize(InputResponse.ElicitResultJsonTypeInfo)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string? FindError(
        IDictionary<string, JsonElement>? content,
        RequestSchema schema
    )
    {
        if (
            schema.Required?.FirstOrDefault(name => content?.ContainsKey(name) != true) is
            { } missing
        )
        {
            return $"'{missing}' is missing";
        }

        foreach (var (name, property) in schema.Properties)
        {
            var rules = JsonSerializer.SerializeToElement(
                property,
                ToolResults.TypeOf<PrimitiveSchemaDefinition>()
            );
            if (content?.TryGetValue(name, out var value) == true && !Matches(value, rules))
            {
                return $"'{name}' does not match the schema {rules}";
            }
        }

        return null;
    }

    /// <summary>Applies the keywords that the protocol allows in a question.</summary>
    private static bool Matches(JsonElement value, JsonElement schema) =>
        schema
            .EnumerateObject()
            .All(keyword =>
                (keyword.Name, value.ValueKind, keyword.Value) switch
                {
                    ("type", _, var type) => HasType(value, type.GetString()),
                    ("const", _, var only) => JsonElement.DeepEquals(only, value),
                    ("enum", _, var all) => all.EnumerateArray()
                        .Any(one => JsonElement.DeepEquals(one, value)),
                    ("oneOf" or "anyOf", _, var all) => all.EnumerateArray()
                        .Any(one => Matches(value, one)),
                    ("items", JsonValueKind.Array, var item) => value
                        .EnumerateArray()
                        .All(one => Matches(one, item)),
                    ("format", JsonValueKind.String, var format) => HasFormat(
                        value,
                        format.GetString()
                    ),
                    ("minimum" or "minLength" or "minItems", _, var least) => SizeOf(value)
                        >= least.GetDouble(),
                    ("maximum" or "maxLength" or "maxItems", _, var most) => SizeOf(value)
                        <= most.GetDouble(),
                    _ => true,
                }
            );

    private static bool HasType(JsonElement value, string? type) =>
        (type, value.ValueKind)
            is
                ("string", JsonValueKind.String)
                or
                ("number", JsonValueKind.Number)
                or
                ("boolean", JsonValueKind.True or JsonValueKind.False)
                or
                ("array", JsonValueKind.Array)
        || (
            (type, value.ValueKind) is ("integer", JsonValueKind.Number)
            && double.IsInteger(value.GetDouble())
        );

    private static bool HasFormat(JsonElement text, string? format) =>
        format switch
        {
            "email" => MailAddress.TryCreate(text.GetString(), out var mail)
                && text.ValueEquals(mail.Address),
            "uri" => EscapedUri().IsMatch(text.GetString()!)
                && Uri.TryCreate(text.GetString(), UriKind.Absolute, out _),
            "date" => DateOnly.TryParseExact(
                text.GetString(),
                "O",
                CultureInfo.InvariantCulture,
                default,
                out _
            ),
            "date-time" => Timestamp().IsMatch(text.GetString()!)
                && DateTimeOffset.TryParse(text.GetString(), CultureInfo.InvariantCulture, out _),
            _ => true,
        };

    // The parsers of .NET also accept a time without an offset, a file's path and unescaped characters.
    [GeneratedRegex(@"^\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d:\d\d)\z")]
    private static partial Regex Timestamp();

    [GeneratedRegex(@"^[A-Za-z][A-Za-z0-9+.-]*:([!#$&-;=?-\[\]_a-z~]|%[0-9A-Fa-f]{2})*\z")]
    private static partial Regex EscapedUri();

    private static double SizeOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Number => value.GetDouble(),
            JsonValueKind.String => value.GetString()!.EnumerateRunes().Count(),
            JsonValueKind.Array => value.GetArrayLength(),
            _ => double.NaN,
        };
}
