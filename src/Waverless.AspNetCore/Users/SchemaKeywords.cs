using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Waverless.AspNetCore.Users;

/// <summary>Adds the attributes of a parameter or property to its JSON schema.</summary>
internal static partial class SchemaKeywords
{
    public static JsonNode AddDescription(JsonNode schema, ICustomAttributeProvider? member)
    {
        if (
            schema is JsonObject
            && member?.GetCustomAttributes(typeof(DescriptionAttribute), true)
                is [DescriptionAttribute found, ..]
        )
        {
            schema["description"] = found.Description;
        }

        return schema;
    }

    /// <summary>Describes the text of the types that the exporter describes incompletely.</summary>
    public static void AddEncoding(JsonObject schema, Type type)
    {
        if (type == typeof(byte[]))
        {
            schema["contentEncoding"] = "base64";
        }
        else if (schema["enum"] is JsonArray { Count: 0 })
        {
            // An enum without names is a number, and validators reject the empty list.
            schema.Remove("enum");
            schema["type"] = "integer";
        }
        else if ((type == typeof(TimeOnly) || type == typeof(TimeOnly?)) && schema.Remove("format"))
        {
            // The format "time" requires an offset, which the serializer neither reads nor writes.
            schema["pattern"] = @"^\d{2}:\d{2}(:\d{2}(\.\d{1,7})?)?$";
        }
    }

    /// <summary>Adds the validation attributes that a schema can express.</summary>
    public static JsonNode AddConstraints(JsonNode schema, ICustomAttributeProvider? member)
    {
        if (schema is not JsonObject keywords || member is null)
        {
            return schema;
        }

        var unit =
            HasType(keywords, "array") ? "Items"
            : HasType(keywords, "object") ? "Properties"
            : "Length";
        foreach (var rule in member.GetCustomAttributes(typeof(ValidationAttribute), true))
        {
            switch (rule)
            {
                case RangeAttribute range:
                    AddBound(
                        range.MinimumIsExclusive ? "exclusiveMinimum" : "minimum",
                        range.Minimum
                    );
                    AddBound(
                        range.MaximumIsExclusive ? "exclusiveMaximum" : "maximum",
                        range.Maximum
                    );
                    break;
                case StringLengthAttribute text:
                    AddLengths(text.MinimumLength, text.MaximumLength);
                    break;
                case LengthAttribute length:
                    AddLengths(length.MinimumLength, length.MaximumLength);
                    break;
                case MinLengthAttribute least:
                    AddLengths(least.Length, -1);
                    break;
                case MaxLengthAttribute most:
                    AddLengths(0, most.Length);
                    break;
                case RegularExpressionAttribute expression
                    when PortablePattern().IsMatch(expression.Pattern):
                    // The attribute matches the whole text, and a schema any part of it.
                    keywords["pattern"] = $"^(?:{expression.Pattern})$";
                    break;
                case AllowedValuesAttribute { Values: var values }
                    when Array.TrueForAll(values, value => value is string or int or null):
                    keywords["enum"] = new JsonArray(
                        Array.ConvertAll(
                            values,
                            value => value is int n ? n : (JsonNode?)(string?)value
                        )
                    );
                    break;
                case EmailAddressAttribute:
                    keywords["format"] = "email";
                    break;
                case UrlAttribute:
                    keywords["format"] = "uri";
                    break;
            }
        }

        return schema;

        // A bound can also be a date, or infinite.
        void AddBound(string keyword, object? bound)
        {
            var text = Convert.ToString(bound, CultureInfo.InvariantCulture);
            if (
                decimal.TryParse(
                    text,
                    NumberStyles.Float,
                    CultureInfo.InvariantCulture,
                    out var number
                )
            )
            {
                keywords[keyword] = number;
            }
        }

        void AddLengths(int least, int most)
        {
            // The length of Base64 text is not that of its bytes.
            if (keywords.ContainsKey("contentEncoding"))
            {
                return;
            }

            if (least > 0)
            {
                keywords[$"min{unit}"] = least;
            }

            if (most >= 0)
            {
                keywords[$"max{unit}"] = most;
            }
        }
    }

    /// <summary>Matches the syntax that .NET shares with the Unicode mode of ECMAScript.</summary>
    [GeneratedRegex(
        """
            ^(?> [^\\\[\]{}(] | \((?!\?) | \(\?(:|<?[=!]|<[A-Za-z]\w*>) | \{\d+(,\d*)?\}
               | \\([bBdDsSwWfnrtvux^$\\.*+?()\[\]{}|/] | [pP]\{\w\w?\})
               | \[( (?!-\[|-\\[dDsSwWpP])[^\\\]] | \\[-fnrtvux^$\\.*+?()\[\]{}|/]
                   | \\([dDsSwW] | [pP]\{\w\w?\})(?!-[^\]]) )+\]
            )*$
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture
    )]
    private static partial Regex PortablePattern();

    private static bool HasType(JsonObject schema, string type) =>
        schema["type"] is JsonArray several
            ? several.Any(one => one?.ToString() == type)
            : schema["type"]?.ToString() == type;
}
