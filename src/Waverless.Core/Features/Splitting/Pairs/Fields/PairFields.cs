using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Splitting.Pairs;

/// <summary>Selects the text for the keys or values of a type.</summary>
internal static class PairFields
{
    private const string Moment = "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK";
    private const string Time = "HH:mm:ss.FFFFFFF";

    private static readonly Dictionary<Type, object> Keys = PlainFields(isKey: true);
    private static readonly Dictionary<Type, object> Values = PlainFields(isKey: false);

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;

    /// <summary>Returns whether a type is written without JSON. The generator has the same list.</summary>
    public static bool IsPlain(Type type) => Values.ContainsKey(type) || EnumOf(type) is not null;

    /// <param name="json">Contract of the type. Null if the type is plain.</param>
    /// <inheritdoc cref="NormalKeys.ContractOf" path="/exception"/>
    public static PairField<T> OfKey<T>(JsonTypeInfo<T>? json) =>
        FindPlain<T>(Keys, TextField.Key) ?? new JsonField<T>(NormalKeys.ContractOf(json!));

    /// <param name="json">Contract of the type. Null if the type is plain.</param>
    public static PairField<T> OfValue<T>(JsonTypeInfo<T>? json) =>
        FindPlain<T>(Values, TextField.Value) ?? new JsonField<T>(json!);

    /// <summary>Returns whether an exception means that a text is not a value of its type.</summary>
    public static bool IsUnreadable(Exception failure) =>
        failure is FormatException or OverflowException or ArgumentException or JsonException;

    private static Type? EnumOf(Type type) =>
        (Nullable.GetUnderlyingType(type) ?? type) is { IsEnum: true } found ? found : null;

    private static PairField<T>? FindPlain<T>(Dictionary<Type, object> fields, TextField text) =>
        EnumOf(typeof(T)) is { } type
            ? new NamedField<T>(
                text,
                static value => value?.ToString(),
                name => name is null && type != typeof(T) ? default! : (T)Enum.Parse(type, name!)
            )
            : (PairField<T>?)fields.GetValueOrDefault(typeof(T));

    private static Dictionary<Type, object> PlainFields(bool isKey)
    {
        var text = isKey ? TextField.Key : TextField.Value;
        var fields = new Dictionary<Type, object> { [typeof(string)] = text };
        AddInteger<sbyte>();
        AddInteger<byte>();
        AddInteger<short>();
        AddInteger<ushort>();
        AddInteger<int>();
        AddInteger<uint>();
        AddInteger<long>();
        AddInteger<ulong>();
        Add(new NumberField<float>(NumberStyles.Float), NormalKeys.OfZero);
        Add(new NumberField<double>(NumberStyles.Float), NormalKeys.OfZero);
        Add(new NumberField<decimal>(NumberStyles.Float), NormalKeys.Of);
        Add(
            new NamedField<bool>(text, value => value ? "true" : "false", name => bool.Parse(name!))
        );
        Add(new NamedField<char>(text, char.ToString, name => char.Parse(name!)));
        Add(Formatted("D", name => Guid.ParseExact(name!, "D")));
        Add(Formatted("c", name => TimeSpan.ParseExact(name!, "c", Invariant)));
        Add(Formatted("O", name => DateOnly.ParseExact(name!, "O", Invariant)));
        Add(Formatted(Time, name => TimeOnly.ParseExact(name!, Time, Invariant)));
        Add(
            Formatted(
                Moment,
                name => DateTime.ParseExact(name!, Moment, Invariant, DateTimeStyles.RoundtripKind)
            ),
            NormalKeys.Of
        );
        Add(
            Formatted(
                Moment,
                name =>
                    DateTimeOffset.ParseExact(
                        name!,
                        Moment,
                        Invariant,
                        DateTimeStyles.AssumeUniversal
                    )
            ),
            NormalKeys.Of
        );
        return fields;

        void AddInteger<T>()
            where T : struct, INumberBase<T> =>
            Add(new NumberField<T>(NumberStyles.AllowLeadingSign));

        NamedField<T> Formatted<T>(string format, Func<string?, T> parse)
            where T : IFormattable =>
            new NamedField<T>(text, value => value.ToString(format, Invariant), parse);

        void Add<T>(PairField<T> plain, Func<T, T>? normalize = null)
            where T : struct
        {
            var chosen =
                isKey && normalize is not null ? new NormalField<T>(plain, normalize) : plain;
            fields.Add(typeof(T), chosen);
            fields.Add(typeof(T?), new NullableField<T>(chosen));
        }
    }
}
