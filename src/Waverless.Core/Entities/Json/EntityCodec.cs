using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Entities.Json;

/// <summary>Writes and reads the JSON of entities. Rejects values that would change.</summary>
internal sealed class EntityCodec<T>
    where T : class, IEntity<T>
{
    private readonly JsonTypeInfo<T> _json;
    private readonly JsonTypeInfo<T> _declared;
    private readonly EntityContract? _generated;
    private readonly InitDefaults? _defaults;
    private readonly bool _canLoseState;

    public EntityCodec(JsonTypeInfo<T> json)
    {
        _json = _declared = json;
        if (json.Options.TypeInfoResolver is EntityContract generated)
        {
            (_generated, _canLoseState) = (generated, generated.HasUnstoredMembers);
        }
        else if (json.Options.TypeInfoResolver is not EntityJson<T>)
        {
            var contract = new ContextContract();
            _json = contract.Extend(json);
            _canLoseState = contract.CanLoseState;
            _defaults = InitDefaults.Of(_json);
        }
    }

    /// <exception cref="NotSupportedException">The JSON would be read as another value.</exception>
    public byte[] Write(T entity)
    {
        if (entity.GetType() != typeof(T) && !KeepsSubtype(entity.GetType()))
        {
            throw ContextContract.UndeclaredSubtype(entity.GetType(), typeof(T));
        }

        var json = JsonSerializer.SerializeToUtf8Bytes(entity, _json);
        if (_canLoseState && FindLostMember(entity, json) is { } member)
        {
            var fix = _generated is null ? "" : "set Json in [Entity] to a JSON context, ";
            throw new NotSupportedException(
                $"This {typeof(T).Name} cannot be stored, because '{member}' would have another value "
                    + $"when it is read. To keep the value, {fix}use a type that JSON restores, and give "
                    + "the member a setter or a constructor parameter. To omit it, add [JsonIgnore]."
            );
        }

        return json;
    }

    public T? Read(ReadOnlySpan<byte> json)
    {
        var entity = Deserialize(json);
        if (_defaults is not null && entity?.GetType() == typeof(T))
        {
            _defaults.Apply(entity, json);
        }

        return entity;
    }

    private T? Deserialize(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, _json);
        }
        catch (Exception failure)
            when (_json != _declared
                && failure is NotSupportedException or InvalidOperationException
            )
        {
            // The declared contract skips get-only members, whose types need not be readable.
            return JsonSerializer.Deserialize(json, _declared);
        }
    }

    private bool KeepsSubtype(Type type) =>
        _json.Kind != JsonTypeInfoKind.Object
        || (
            _json.PolymorphismOptions is { } subtypes
            && (
                subtypes.UnknownDerivedTypeHandling
                    != JsonUnknownDerivedTypeHandling.FailSerialization
                || subtypes.DerivedTypes.Any(one =>
                    one.DerivedType == type && one.TypeDiscriminator is not null
                )
            )
        );

    private string? FindLostMember(T entity, byte[] json)
    {
        var copy = Read(json)!;
        if (_generated is not null)
        {
            return copy.GetType() == entity.GetType()
                ? _generated.FindLostMember(entity, copy)
                : null;
        }

        var restored = JsonSerializer.SerializeToUtf8Bytes(copy, _json);
        return restored.AsSpan().SequenceEqual(json)
            ? null
            : FindDifference(
                JsonNode.Parse(json),
                JsonNode.Parse(restored),
                JsonNode.Parse(JsonSerializer.SerializeToUtf8Bytes(entity, _json)),
                ""
            )
                ?.TrimStart('.');
    }

    /// <summary>
    /// Returns the path of a value that the copy has lost. Ignores values that also differ between
    /// two serializations of the original, such as those that are computed from the clock.
    /// </summary>
    private static string? FindDifference(
        JsonNode? original,
        JsonNode? copy,
        JsonNode? repeated,
        string path
    ) =>
        (original, copy, repeated) switch
        {
            (JsonObject first, JsonObject second, JsonObject third) => first
                .Select(one =>
                    FindDifference(one.Value, second[one.Key], third[one.Key], $"{path}.{one.Key}")
                )
                .FirstOrDefault(found => found is not null),
            (JsonArray first, JsonArray second, JsonArray third)
                when first.Count == second.Count && first.Count == third.Count => first
                .Select((one, at) => FindDifference(one, second[at], third[at], $"{path}[{at}]"))
                .FirstOrDefault(found => found is not null),
            _ => !JsonNode.DeepEquals(original, copy) && JsonNode.DeepEquals(original, repeated)
                ? path
                : null,
        };
}
