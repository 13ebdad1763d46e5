using System.Collections;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>Applies <see cref="InitDefaults"/> to nested objects and subtypes.</summary>
/// <remarks>Completes the JSON, because structs and the items of sets cannot change in place.</remarks>
internal sealed class NestedDefaults(
    JsonTypeInfo root,
    Dictionary<Type, (JsonTypeInfo Json, InitDefaults? Defaults)> types
)
{
    private const int DepthMax = 64;

    /// <summary>Returns null if no nested type has such properties.</summary>
    public static NestedDefaults? Of(JsonTypeInfo root)
    {
        static bool Reaches(JsonTypeInfo type) =>
            WholeContract.PartsOf(type).Any(one => InitDefaults.Of(one) is not null);

        // A part of JSON with references cannot be read alone.
        return root.Options.ReferenceHandler != ReferenceHandler.Preserve && Reaches(root)
            ? new(
                root,
                WholeContract
                    .PartsOf(root)
                    .Union([root])
                    .Select(one => (Json: one, Defaults: InitDefaults.Of(one)))
                    .Where(one => one.Defaults is not null || Reaches(one.Json))
                    .ToDictionary(one => one.Json.Type)
            )
            : null;
    }

    /// <summary>Returns the JSON of a value with its missing properties. Null if none is missing.</summary>
    public byte[]? Complete(object? value, ReadOnlySpan<byte> json)
    {
        var options = new JsonDocumentOptions
        {
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
            MaxDepth = root.Options.MaxDepth,
        };
        return
            HasZero(value, root.Type, 0)
            && JsonNode.Parse(json, null, options) is { } node
            && Complete(node, root.Type)
            ? Encoding.UTF8.GetBytes(node.ToJsonString())
            : null;
    }

    private static string? NameIn(JsonObject members, JsonPropertyInfo property) =>
        members
            .FirstOrDefault(one =>
                one.Key.Equals(property.Name, StringComparison.OrdinalIgnoreCase)
            )
            .Key;

    private bool Follows(JsonPropertyInfo property, JsonTypeInfo owner) =>
        property is { Get: not null, CustomConverter: null }
        && types.ContainsKey(property.PropertyType)
        && WholeContract.IsRestored(property, owner);

    /// <summary>Returns false if no property can be missing, which avoids parsing the JSON again.</summary>
    private bool HasZero(object? value, Type type, int depth)
    {
        if (
            value is null
            || !(
                types.TryGetValue(value.GetType(), out var found)
                || types.TryGetValue(type, out found)
            )
        )
        {
            return false;
        }

        if (depth == DepthMax || found.Defaults?.HasZero(value) == true)
        {
            return true;
        }

        var json = found.Json;
        if (json.Kind == JsonTypeInfoKind.Object)
        {
            return json.Properties.Any(one =>
                Follows(one, json) && HasZero(one.Get!(value), one.PropertyType, depth + 1)
            );
        }

        var items =
            json.Kind == JsonTypeInfoKind.Dictionary
                ? (value as IDictionary)?.Values
                : value as IEnumerable;
        return !InitDefaults.IsZero(value, json.Type)
            && items?.Cast<object?>().Any(item => HasZero(item, json.ElementType!, depth + 1))
                != false;
    }

    private bool Complete(JsonNode? node, Type type)
    {
        if (
            node is not (JsonObject or JsonArray)
            || !types.TryGetValue(Nullable.GetUnderlyingType(type) ?? type, out var found)
        )
        {
            return false;
        }

        var isChanged = false;
        if (found.Json.ElementType is { } element)
        {
            foreach (var item in node as JsonArray ?? node.AsObject().Select(one => one.Value))
            {
                isChanged |= Complete(item, element);
            }

            return isChanged;
        }

        var (members, value) = (node.AsObject(), node.Deserialize(found.Json)!);
        var (json, defaults) = types.GetValueOrDefault(value.GetType(), found);
        foreach (var property in json.Properties.Where(one => Follows(one, json)))
        {
            isChanged |=
                NameIn(members, property) is { } name
                && Complete(members[name], property.PropertyType);
        }

        if (
            defaults?.InitializedOf(value).Where(one => NameIn(members, one) is null).ToList()
            is not [_, ..] missing
        )
        {
            return isChanged;
        }

        defaults.Apply(value, Encoding.UTF8.GetBytes(members.ToJsonString()));
        var whole = JsonSerializer.SerializeToNode(value, json)!;
        missing.ForEach(one => members[one.Name] = whole[one.Name]?.DeepClone());
        return true;
    }
}
