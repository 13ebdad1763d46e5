using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Splitting.Pairs;

/// <summary>Gives keys that .NET considers equal the same form, so that they reach the same share.</summary>
internal static class NormalKeys
{
    private static readonly ConditionalWeakTable<
        JsonSerializerOptions,
        JsonSerializerOptions
    > Options = [];

    public static decimal Of(decimal key)
    {
        while (key.Scale > 0 && decimal.Round(key, key.Scale - 1) is var shorter && shorter == key)
        {
            key = shorter;
        }

        return OfZero(key);
    }

    /// <summary>Removes the sign of a zero.</summary>
    public static T OfZero<T>(T key)
        where T : INumberBase<T> => T.IsZero(key) ? T.Zero : key;

    public static DateTime Of(DateTime key) => DateTime.SpecifyKind(key, DateTimeKind.Unspecified);

    public static DateTimeOffset Of(DateTimeOffset key) => key.ToUniversalTime();

    /// <summary>Returns a contract that normalizes the members of a record or tuple.</summary>
    /// <exception cref="SignatureException">Equal keys of the type can have different JSON.</exception>
    public static JsonTypeInfo<T> ContractOf<T>(JsonTypeInfo<T> declared)
    {
        var options = Options.GetValue(declared.Options, Extend);
        var type = (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
        var contract = JsonCodec.Of(type).Contract;
        return WholeContract.PartsOf(contract).Prepend(contract).FirstOrDefault(IsOpen) is { } open
            ? throw new SignatureException(
                $"{TypeText.Of(typeof(T))} cannot be the key of a pair, because equal values of "
                    + $"{TypeText.Of(open.Type)} can be written differently. Use a string, number, date, "
                    + "Guid or enum, or a record or tuple of these."
            )
            : type;
    }

    private static bool IsOpen(JsonTypeInfo part) =>
        part.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary
        || part.Type == typeof(object)
        || part.Type == typeof(JsonElement)
        || part.Type == typeof(JsonDocument)
        || part.Type.IsAssignableTo(typeof(JsonNode));

    private static JsonSerializerOptions Extend(JsonSerializerOptions declared)
    {
        var options = new JsonSerializerOptions(declared) { WriteIndented = false };
        Add(JsonMetadataServices.DecimalConverter, Of);
        Add(JsonMetadataServices.DoubleConverter, OfZero);
        Add(JsonMetadataServices.SingleConverter, OfZero);
        Add(JsonMetadataServices.DateTimeConverter, Of);
        Add(JsonMetadataServices.DateTimeOffsetConverter, Of);
        options.MakeReadOnly();
        return options;

        void Add<T>(JsonConverter<T> plain, Func<T, T> normalize) =>
            options.Converters.Insert(0, new Converter<T>(plain, normalize));
    }

    private sealed class Converter<T>(JsonConverter<T> plain, Func<T, T> normalize)
        : JsonConverter<T>
    {
        public override T? Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) => plain.Read(ref reader, typeToConvert, options);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            plain.Write(writer, normalize(value), options);
    }
}
