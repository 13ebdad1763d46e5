using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Globalization;
using System.Reflection;
using System.Text.Json.Nodes;

namespace Waverless.AspNetCore.Users;

/// <summary>Adds the attributes of a parameter or property to its JSON schema.</summary>
internal static class SchemaKeywords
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
                case RegularExpressionAttribute expression:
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

    private static bool HasType(JsonObject schema, string type) =>
        schema["type"] is JsonArray several
            ? several.Any(one => one?.ToString() == type)
            : schema["type"]?.ToString() == type;
}
