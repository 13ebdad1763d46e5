using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Entities;

/// <summary>
/// Creates the JSON metadata of an entity in assemblies that an earlier version of the source generator
/// has built. The current generator uses <see cref="Json.EntityContract"/>.
/// </summary>
/// <typeparam name="T">Type of the entity.</typeparam>
/// <param name="create">Creates an entity from the values of the properties.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EntityJson<T>(Func<object?[], T> create) : IJsonTypeInfoResolver
    where T : class, IEntity<T>
{
    private readonly List<Func<JsonSerializerOptions, JsonPropertyInfo>> _properties = [];
    private readonly List<JsonParameterInfoValues> _parameters = [];
    private readonly Dictionary<Type, Func<JsonSerializerOptions, JsonTypeInfo>> _types = [];

    /// <summary>Adds a property. The property's type must also be added.</summary>
    /// <typeparam name="TValue">Type of the property.</typeparam>
    /// <param name="name">Name of the property.</param>
    /// <param name="get">Returns the value.</param>
    /// <param name="missing">Value if the JSON does not contain the property.</param>
    public EntityJson<T> Property<TValue>(
        string name,
        Func<T, TValue> get,
        TValue? missing = default
    )
    {
        _properties.Add(options =>
            JsonMetadataServices.CreatePropertyInfo(
                options,
                new JsonPropertyInfoValues<TValue>
                {
                    IsProperty = true,
                    IsPublic = true,
                    DeclaringType = typeof(T),
                    PropertyName = name,
                    Getter = entity => get((T)entity),
                }
            )
        );
        _parameters.Add(
            new JsonParameterInfoValues
            {
                Name = name,
                ParameterType = typeof(TValue),
                Position = _parameters.Count,
                HasDefaultValue = true,
                DefaultValue = missing,
                IsNullable = true,
            }
        );
        return this;
    }

    /// <summary>Adds the type of a property, or a type that its converter uses.</summary>
    /// <typeparam name="TValue">The type.</typeparam>
    /// <param name="converter">Returns the converter for the type.</param>
    public EntityJson<T> Type<TValue>(Func<JsonSerializerOptions, JsonConverter> converter)
    {
        _types[typeof(TValue)] = options =>
            JsonMetadataServices.CreateValueInfo<TValue>(options, converter(options));
        return this;
    }

    /// <summary>Creates the JSON metadata of the entity type.</summary>
    public JsonTypeInfo<T> Build()
    {
        var options = new JsonSerializerOptions(JsonSerializerDefaults.Web)
        {
            TypeInfoResolver = this,
        };
        options.MakeReadOnly();
        return (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
    }

    /// <inheritdoc/>
    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        if (type != typeof(T))
        {
            return _types.TryGetValue(type, out var value) ? value(options) : null;
        }

        var info = JsonMetadataServices.CreateObjectInfo(
            options,
            new JsonObjectInfoValues<T>
            {
                ObjectWithParameterizedConstructorCreator = create,
                PropertyMetadataInitializer = _ => [.. _properties.Select(one => one(options))],
                ConstructorParameterMetadataInitializer = () => [.. _parameters],
            }
        );
        info.OriginatingResolver = this;
        return info;
    }
}
