using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Binary;

/// <summary>
/// Default JSON settings of .NET code: the web defaults of System.Text.Json, with the items of tuples.
/// </summary>
internal static class WebJson
{
    public const string MediaType = "application/json";

    public const string ReflectionWarning = "JSON by reflection; pass a JsonTypeInfo<T> instead.";

    public static JsonSerializerOptions Options
    {
        [RequiresUnreferencedCode(ReflectionWarning)]
        [RequiresDynamicCode(ReflectionWarning)]
        get => field ??= CreateOptions();
    }

    /// <summary>Returns the JSON metadata of a type.</summary>
    /// <exception cref="NotSupportedException">The type cannot be serialized as JSON.</exception>
    /// <exception cref="InvalidOperationException">
    /// The type has conflicting JSON attributes.
    /// </exception>
    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    public static JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)Options.GetTypeInfo(typeof(T));

    /// <summary>
    /// Returns the metadata for writing the input of a function. A subtype that a base type declares with
    /// <see cref="JsonDerivedTypeAttribute"/> gets its discriminator, because the receiver may expect that
    /// base type.
    /// </summary>
    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    public static JsonTypeInfo<T> InputOf<T>() => Input<T>.Type ??= CreateInput<T>();

    /// <summary>Serializes a value by its run-time type, with the discriminator that it may have.</summary>
    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    public static byte[] Write(object? value) =>
        JsonSerializer.SerializeToUtf8Bytes(value, Options);

    /// <summary>Reads the response of a function. Text that is not JSON is accepted for strings.</summary>
    public static T? Read<T>(ReadOnlySpan<byte> body, string? contentType, JsonTypeInfo<T> type) =>
        body.IsEmpty ? default
        : typeof(T) == typeof(string)
        && contentType?.StartsWith("text/", StringComparison.OrdinalIgnoreCase) == true
            ? (T)(object)Encoding.UTF8.GetString(body)
        : JsonSerializer.Deserialize(body, type);

    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    private static JsonSerializerOptions CreateOptions()
    {
        var options = new JsonSerializerOptions(JsonSerializerOptions.Web);
        options.TypeInfoResolver = options.TypeInfoResolver?.WithAddedModifier(AddTupleItems);
        options.MakeReadOnly();
        return options;
    }

    // The items are fields, which the serializer otherwise omits.
    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    private static void AddTupleItems(JsonTypeInfo type)
    {
        if (
            type is not { Kind: JsonTypeInfoKind.Object, Type.IsValueType: true }
            || !type.Type.IsAssignableTo(typeof(ITuple))
        )
        {
            return;
        }

        foreach (var item in type.Type.GetFields())
        {
            var property = type.CreateJsonPropertyInfo(
                item.FieldType,
                JsonNamingPolicy.CamelCase.ConvertName(item.Name)
            );
            (property.Get, property.Set) = (item.GetValue, item.SetValue);
            type.Properties.Add(property);
        }
    }

    [RequiresUnreferencedCode(ReflectionWarning)]
    [RequiresDynamicCode(ReflectionWarning)]
    private static JsonTypeInfo<T> CreateInput<T>()
    {
        var bases = typeof(T).GetInterfaces().ToList();
        for (var type = typeof(T).BaseType; type is not null; type = type.BaseType)
        {
            bases.Insert(0, type);
        }

        var declaring = bases.Find(type =>
            type.GetCustomAttributes(typeof(JsonDerivedTypeAttribute), inherit: false)
                .Any(derived => ((JsonDerivedTypeAttribute)derived).DerivedType == typeof(T))
        );
        return declaring is null || TypeOf<T>().PolymorphismOptions is not null
            ? TypeOf<T>()
            : JsonMetadataServices.CreateValueInfo<T>(
                Options,
                new AsBase<T>(Options.GetTypeInfo(declaring))
            );
    }

    private static class Input<T>
    {
        public static JsonTypeInfo<T>? Type { get; set; }
    }

    private sealed class AsBase<T>(JsonTypeInfo declaring) : JsonConverter<T>
    {
        public override T? Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) => (T?)JsonSerializer.Deserialize(ref reader, declaring);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, declaring);
    }
}
