using System.Reflection;
using System.Text;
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
                _names.Add(Encoding.UTF8.GetBytes($"\"{property.Name}\":"));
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
        foreach (var name in _names)
        {
            if (json.IndexOf(name) < 0)
            {
                return false;
            }
        }

        return !_hasComputed && !HasConverted;
    }

    private static bool IsConverted(JsonPropertyInfo property) =>
        (Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType)
            is { IsEnum: false } type
        && (
            property.CustomConverter is not null
            || property.Options.Converters.Any(one => one.CanConvert(type))
        );
}
