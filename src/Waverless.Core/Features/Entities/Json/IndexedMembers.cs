using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Entities.Json;

/// <summary>Describes how the indexed properties of an entity type appear in its JSON.</summary>
internal sealed class IndexedMembers
{
    private readonly List<byte[]> _names = [];
    private readonly bool _hasComputed;

    public IndexedMembers(JsonTypeInfo type, IEnumerable<string> indexed)
    {
        foreach (var name in indexed.Distinct())
        {
            var property = type.Properties.FirstOrDefault(one =>
                name.Equals(
                    (one.AttributeProvider as MemberInfo)?.Name ?? one.Name,
                    StringComparison.OrdinalIgnoreCase
                )
            );
            if (property is null or { Set: null, AssociatedParameter: null })
            {
                _hasComputed = true;
                HasConverted |= type.Properties.Any(IsConverted);
            }
            else
            {
                _names.Add(Encoding.UTF8.GetBytes(property.Name));
                HasConverted |= IsConverted(property);
            }
        }
    }

    /// <summary>Whether a converter can change an indexed value, for example by rounding it.</summary>
    public bool HasConverted { get; }

    /// <summary>
    /// Returns whether the JSON alone determines the indexed values. Otherwise, they come from an
    /// initializer, a getter or a converter, whose results can change.
    /// </summary>
    public bool AreFixedBy(ReadOnlySpan<byte> json)
    {
        if (_hasComputed || HasConverted)
        {
            return false;
        }

        var missing = _names.Count;
        var reader = new Utf8JsonReader(
            json,
            new()
            {
                AllowTrailingCommas = true,
                CommentHandling = JsonCommentHandling.Skip,
                MaxDepth = int.MaxValue,
            }
        );
        reader.Read();
        while (missing > 0 && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            foreach (var name in _names)
            {
                missing -= reader.ValueTextEquals(name) ? 1 : 0;
            }

            reader.Skip();
        }

        return missing == 0;
    }

    private static bool IsConverted(JsonPropertyInfo property) =>
        (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType)
            is { IsEnum: false } type
        && (
            property.CustomConverter is not null
            || property.Options.Converters.Any(one => one.CanConvert(type))
        );
}
