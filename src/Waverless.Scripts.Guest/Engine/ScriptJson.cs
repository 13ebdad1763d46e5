using System.Buffers;
using System.Globalization;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Serialization;

namespace Waverless.Scripts.Engine;

/// <summary>Reads and writes the typed values of a script, by the rules of the host's functions.</summary>
/// <remarks>Generic methods are not inlined, so that the preparation finds their types.</remarks>
internal static class ScriptJson
{
    private static readonly Dictionary<Type, JsonCodec> Codecs = [];

    public static JsonSerializerOptions Options { get; } = CreateOptions();

    private static JsonSerializerOptions StrictText =>
        field ??= new(Options) { IncludeFields = true, Converters = { new StrictTextConverter() } };

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static T? Read<T>(ReadOnlySpan<byte> json) => (T?)Read(json, typeof(T));

    /// <summary>Writes a value. An <see cref="object"/> is written by its run-time type.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static byte[] Write<T>(T value) => Write(value, typeof(T));

    public static object? Read(ReadOnlySpan<byte> json, Type type) =>
        CodecOf(type).Read<object>(json);

    public static bool HasPolymorphicBase(Type type) =>
        Array.Exists(type.GetInterfaces(), IsPolymorphic)
        || (type.BaseType is { } parent && (IsPolymorphic(parent) || HasPolymorphicBase(parent)));

    /// <summary>Writes a value, with its discriminator if the receiver may expect a base type.</summary>
    public static byte[] Write(object? value, Type type, bool isSubtype = false)
    {
        // The class of a query depends on its source, so only the contract of the interface is prepared.
        if (
            type == typeof(object)
            && value?.GetType() is { } actual
            && actual.DeclaringType == typeof(Enumerable)
        )
        {
            type = actual.GetInterface(typeof(IEnumerable<>).Name) ?? type;
        }

        var codec = CodecOf(type);
        var json = isSubtype
            ? codec.WritePayload(value, isDeclared: true, LossPolicy.ForScripts)
            : codec.Write(value, LossPolicy.ForScripts);

        // The serializer writes the replacement character for half of a surrogate pair.
        if (json.AsSpan().IndexOf(@"\uFFFD"u8) >= 0)
        {
            JsonSerializer.SerializeToUtf8Bytes(value, type, StrictText);
        }

        return json;
    }

    public static JsonCodec CodecOf(Type type) =>
        Codecs.TryGetValue(type, out var codec)
            ? codec
            : Codecs[type] = JsonCodec.Of(Options.GetTypeInfo(type));

    private static bool IsPolymorphic(Type type) =>
        ScriptLoader.IsOwn(type)
        && type.IsDefined(typeof(JsonDerivedTypeAttribute), inherit: false);

    private static JsonSerializerOptions CreateOptions()
    {
        var options = new JsonSerializerOptions(JsonSerializerOptions.Web)
        {
            Converters = { new BigIntegerConverter(), new TaskConverter() },
            TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { RejectTupleNames } },
        };
        options.MakeReadOnly();
        return options;
    }

    /// <summary>A tuple's names do not exist at run time, so their values would be skipped.</summary>
    private static void RejectTupleNames(JsonTypeInfo info)
    {
        if (
            info.Kind == JsonTypeInfoKind.Object
            && info.Type.IsAssignableTo(typeof(ITuple))
            && info.Type.Assembly == typeof(ITuple).Assembly
        )
        {
            info.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
        }
    }

    /// <summary>The serializer would write properties such as the status.</summary>
    private sealed class TaskConverter : JsonConverter<object>
    {
        public override bool CanConvert(Type typeToConvert) =>
            typeToConvert.IsAssignableTo(typeof(Task))
            || typeToConvert == typeof(ValueTask)
            || (
                typeToConvert.IsGenericType
                && typeToConvert.GetGenericTypeDefinition() == typeof(ValueTask<>)
            );

        public override object Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) => throw new NotSupportedException("A task cannot be read from JSON.");

        public override void Write(
            Utf8JsonWriter writer,
            object value,
            JsonSerializerOptions options
        ) => throw new NotSupportedException("A task cannot be written as JSON. Await the task.");
    }

    /// <summary>The serializer would write only properties such as the sign.</summary>
    private sealed class BigIntegerConverter : JsonConverter<BigInteger>
    {
        public override BigInteger Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) =>
            BigInteger.TryParse(
                JsonElement.ParseValue(ref reader).ToString(),
                CultureInfo.InvariantCulture,
                out var value
            )
                ? value
                : throw new JsonException();

        public override void Write(
            Utf8JsonWriter writer,
            BigInteger value,
            JsonSerializerOptions options
        ) => writer.WriteRawValue(value.ToString(CultureInfo.InvariantCulture));
    }

    private sealed class StrictTextConverter : JsonConverter<string>
    {
        public override string? Read(
            ref Utf8JsonReader reader,
            Type typeToConvert,
            JsonSerializerOptions options
        ) => reader.GetString();

        public override void Write(
            Utf8JsonWriter writer,
            string value,
            JsonSerializerOptions options
        ) => writer.WriteStringValue(Check(value));

        public override void WriteAsPropertyName(
            Utf8JsonWriter writer,
            string value,
            JsonSerializerOptions options
        ) => writer.WritePropertyName(Check(value));

        private static string Check(string text)
        {
            for (int at = 0, length; at < text.Length; at += length)
            {
                if (
                    Rune.DecodeFromUtf16(text.AsSpan(at), out _, out length) != OperationStatus.Done
                )
                {
                    throw new NotSupportedException(
                        $"A string cannot be written as JSON, because it has a lone surrogate at index {at}."
                    );
                }
            }

            return text;
        }
    }
}
