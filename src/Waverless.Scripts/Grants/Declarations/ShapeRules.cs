using System.Globalization;
using System.Text.Json;

namespace Waverless.Scripts.Grants;

/// <summary>
/// Finds the mistakes that System.Text.Json accepts: nulls, missing members, undefined enum values, and
/// numbers that become infinite. Also names the expected format of dates and similar strings.
/// </summary>
internal static class ShapeRules
{
    /// <summary>Returns a path and reason, such as <c>[0].sku is missing.</c> Null if valid.</summary>
    public static string? FindError(JsonShape shape, JsonElement json) =>
        (shape, json.ValueKind) switch
        {
            (_, JsonValueKind.Null) => shape.IsNullable ? null : " must not be null.",
            (CollectionShape list, JsonValueKind.Array) => First(
                json.EnumerateArray()
                    .Select(
                        (item, at) =>
                            FindError(list.Item, item) is { } error ? $"[{at}]{error}" : null
                    )
            ),
            (CollectionShape map, JsonValueKind.Object) => First(
                json.EnumerateObject().Select(entry => InMember(map.Item, entry))
            ),
            (NamedShape { Type: ObjectType type }, JsonValueKind.Object) => InObject(type, json),
            (NamedShape { Type: EnumType type }, _) when !IsDefined(type, json) =>
                $" must be one of {string.Join(", ", type.Values.Select(value => value.Json))}.",
            (ScalarShape { Type: var type }, JsonValueKind.Number)
                when !double.IsFinite(
                    type == typeof(float) ? json.GetSingle() : json.GetDouble()
                ) => " is too large.",
            (ScalarShape { Type: var type }, _)
                when TextFormats.FindExpected(type, json) is { } format => $" must be {format}.",
            _ => null,
        };

    private static string? First(IEnumerable<string?> errors) =>
        errors.FirstOrDefault(error => error is not null);

    private static string? InMember(JsonShape shape, JsonProperty member) =>
        FindError(shape, member.Value) is { } error ? $".{member.Name}{error}" : null;

    private static string? InObject(ObjectType type, JsonElement json)
    {
        if (
            type.Discriminator is { } name
            && (json.TryGetProperty(name, out var given) || type.Type.IsAbstract)
        )
        {
            if (
                given.ValueKind == JsonValueKind.Undefined
                || type
                    .Cases.Find(one => one.Tag is { } tag && JsonElement.DeepEquals(tag, given))
                    .Type
                    is not { } subtype
            )
            {
                return $".{name} must be one of {string.Join(", ", type.Cases.Select(one => one.Tag))}.";
            }

            type = subtype;
        }

        var missing = type.Members.FindAll(member => member.IsRequired);
        foreach (var entry in json.EnumerateObject())
        {
            var key = entry.Name;
            if (
                type.Members.Find(one => one.JsonName.Equals(key, type.Comparison)) is
                { CanSet: true } member
            )
            {
                missing.Remove(member);
                if (InMember(member.Shape, entry) is { } error)
                {
                    return error;
                }
            }
        }

        return missing is [var first, ..] ? $".{first.JsonName} is missing." : null;
    }

    private static bool IsDefined(EnumType type, JsonElement json)
    {
        var text = json.ToString();
        if (
            type.Values.Exists(value =>
                value.Json.ToString().Equals(text, StringComparison.OrdinalIgnoreCase)
            )
        )
        {
            return true;
        }

        if (!Int128.TryParse(text, CultureInfo.InvariantCulture, out var number))
        {
            return type.IsFlags;
        }

        return type.IsFlags
            ? type.Values.Aggregate(number, (rest, value) => rest & ~value.Number) == 0
            : type.Values.Count == 0 || type.Values.Exists(value => value.Number == number);
    }
}
