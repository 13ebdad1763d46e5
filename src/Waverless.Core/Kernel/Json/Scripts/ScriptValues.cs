using System.Buffers;
using System.Collections;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>A converter that writes an object with one simple member.</summary>
internal interface IWrapperConverter
{
    Type ValueType { get; }
}

/// <summary>Converts the numbers in JSON between JavaScript and their declared .NET types.</summary>
/// <remarks>Edits the text, because converters would override the user's own and ignore attributes.</remarks>
internal ref struct ScriptValues
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, Shape> Shapes = [];

    private readonly ReadOnlySpan<byte> _json;
    private readonly bool _isFromScript;
    private Utf8JsonReader _reader;
    private ArrayBufferWriter<byte>? _edited;
    private int _copied;
    private bool _hasError;
    private Type? _undefinedIn;

    private ScriptValues(ReadOnlySpan<byte> json, JsonTypeInfo type, bool isFromScript)
    {
        _json = json;
        _isFromScript = isFromScript;
        _reader = new(json, new JsonReaderOptions { MaxDepth = type.Options.MaxDepth });
    }

    /// <summary>Marks the 64-bit and larger integers, and the decimals that resemble other types.</summary>
    /// <param name="json">The serialized value.</param>
    /// <param name="value">Supplies the types of members that are declared as <see cref="object"/>.</param>
    /// <param name="type">Contract of the value.</param>
    public static ReadOnlyMemory<byte> ToScript(
        ReadOnlyMemory<byte> json,
        object? value,
        JsonTypeInfo type
    )
    {
        var walk = new ScriptValues(json.Span, type, isFromScript: false);
        walk.Run(JsonCodec.Of(type).Contract, value);
        return walk._edited?.WrittenMemory ?? json;
    }

    /// <summary>Rounds the computed numbers that become decimals, as a cast from double does.</summary>
    /// <param name="json">JSON that a script has written. Invalid JSON is returned unchanged.</param>
    /// <param name="type">Contract as which the JSON is read.</param>
    /// <param name="error">The first missing or undefined value. Null if there is none.</param>
    public static ReadOnlySpan<byte> FromScript(
        ReadOnlySpan<byte> json,
        JsonTypeInfo type,
        out ScriptValueError? error
    )
    {
        if (json.IsEmpty)
        {
            error =
                (type.Type.IsValueType || type.Kind != JsonTypeInfoKind.None)
                && Nullable.GetUnderlyingType(type.Type) is null
                    ? new("$")
                    : null;
            return default;
        }

        var walk = new ScriptValues(json, type, isFromScript: true);
        error = walk.Run(JsonCodec.Of(type).ContractFor(json), null) is { } path
            ? new("$" + path, walk._undefinedIn)
            : null;
        return walk._edited is { } edited ? edited.WrittenSpan : json;
    }

    /// <summary>Deserializes the result of a script.</summary>
    /// <exception cref="JsonException">The result is invalid, or lacks a required value.</exception>
    public static T? ReadResult<T>(
        ReadOnlySpan<byte> body,
        string? contentType,
        JsonTypeInfo<T> type
    )
    {
        var json = FromScript(JsonCodec.Of(type).Rename(body), type, out var error);
        if (error is not null && JsonCodec.Of(type).FindMisfit(body) is { } misfit)
        {
            throw new MisfitException($"{error.OfResult} {misfit}");
        }

        try
        {
            return error is null
                ? WebJson.Read(json, contentType, type)
                : throw new JsonException(error.OfResult);
        }
        catch (NotSupportedException failure)
        {
            throw new JsonException(
                $"{failure.Message} A discriminator, such as '$type', must be the first member.",
                failure
            );
        }
    }

    /// <summary>Returns the decimal for a computed number. Null if the number needs no rounding.</summary>
    public static string? Round(ReadOnlySpan<byte> number) =>
        ResemblesDouble(number)
        && double.TryParse(number, CultureInfo.InvariantCulture, out var computed)
        && Math.Abs(computed) < (double)decimal.MaxValue
            ? ((decimal)computed).ToString(CultureInfo.InvariantCulture)
            : null;

    /// <summary>Returns whether a number fits an enum, but is none of its values or of their flags.</summary>
    public static bool IsUndefined(Type type, ReadOnlySpan<byte> number) =>
        Enum.TryParse(type, Encoding.UTF8.GetString(number), out var value)
        && $"{value}" is ['-' or (>= '0' and <= '9'), ..] name
        && !(name == "0" && type.IsDefined(typeof(FlagsAttribute), inherit: false));

    /// <summary>Returns whether a number has the 16 or 17 digits with which doubles are printed.</summary>
    private static bool ResemblesDouble(ReadOnlySpan<byte> number)
    {
        var digits = (
            number.IndexOf((byte)'e') is > 0 and var end ? number[..end] : number
        ).TrimStart("-0."u8);
        return number.Contains((byte)'.')
            && digits.Length - digits.Count((byte)'.') is 16 or 17
            && digits[^1] != '0';
    }

    private static Shape? ShapeOf(JsonSerializerOptions options, Type? type) =>
        type is not null && options.TryGetTypeInfo(type, out var found) ? ShapeOf(found) : null;

    /// <summary>Returns null if a custom converter decides on the JSON.</summary>
    private static Shape? ShapeOf(JsonTypeInfo type) =>
        type.Converter is not IWrapperConverter
        && type.Converter.GetType().Assembly != typeof(JsonConverter).Assembly
            ? null
        : Nullable.GetUnderlyingType(type.Type) is { } inner ? ShapeOf(type.Options, inner)
        : Shapes.GetValue(type, static type => new(type));

    private string? Run(JsonTypeInfo type, object? value)
    {
        try
        {
            _reader.Read();
            var missing = Visit(ShapeOf(type), value);
            _edited?.Write(_json[_copied..]);
            return missing;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // The deserializer reports invalid JSON with its position.
            _edited = null;
            return null;
        }
    }

    /// <summary>Reads one value, and returns the path of its first error.</summary>
    private string? Visit(Shape? shape, object? value)
    {
        if (shape?.Contract.Type == typeof(object))
        {
            shape = ShapeOf(shape.Contract.Options, value?.GetType());
        }

        switch (_reader.TokenType, shape?.Contract.Kind)
        {
            case (JsonTokenType.StartObject, JsonTypeInfoKind.None)
                when shape!.Contract.Converter is IWrapperConverter wrapper:
                VisitWrapper(wrapper.ValueType);
                return null;
            case (JsonTokenType.Number, JsonTypeInfoKind.None)
                when _isFromScript
                    && !_hasError
                    && shape!.Contract.Type.IsEnum
                    && IsUndefined(shape.Contract.Type, _reader.ValueSpan):
                (_hasError, _undefinedIn) = (true, shape.Contract.Type);
                return "";
            case (JsonTokenType.Number, JsonTypeInfoKind.None):
                VisitNumber(
                    (shape!.Contract.Converter as IWrapperConverter)?.ValueType
                        ?? shape.Contract.Type
                );
                return null;
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Object):
                return VisitMembers(SubtypeOf(shape!, value), value);
            case (JsonTokenType.StartObject, JsonTypeInfoKind.Dictionary):
            case (JsonTokenType.StartArray, JsonTypeInfoKind.Enumerable):
                return VisitItems(shape!.Item, value);
            default:
                _reader.Skip();
                return null;
        }
    }

    private void VisitWrapper(Type type)
    {
        while (_reader.Read() && _reader.TokenType == JsonTokenType.PropertyName)
        {
            _reader.Skip();
            if (_reader.TokenType == JsonTokenType.Number)
            {
                VisitNumber(type);
            }
        }
    }

    private void VisitNumber(Type type)
    {
        var number = _reader.ValueSpan;
        var isDecimal = type == typeof(decimal);
        if (_isFromScript)
        {
            if (isDecimal && Round(number) is { } rounded)
            {
                Replace(Encoding.UTF8.GetBytes(rounded), []);
            }
        }
        else if (_json[(int)_reader.BytesConsumed..].StartsWith(ScriptMarks.BigInt))
        {
            // A stored value can already have marks.
            return;
        }
        else if (IsBigInt(type) && !number.ContainsAny(".eE"u8))
        {
            Replace(number, ScriptMarks.BigInt);
        }
        else if (
            number.Length > 15
            && !number.ContainsAny(".eE"u8)
            && (isDecimal || type == typeof(double))
        )
        {
            Replace(number, isDecimal ? ".0"u8 : "e0"u8);
        }
        else if (
            isDecimal
            && ResemblesDouble(number)
            && !number.ContainsAny("eE"u8)
            && !_json.EndsWith(ScriptMarks.Computed)
        )
        {
            Replace(number, "0"u8);
        }
    }

    /// <summary>Returns whether the values of a type are <c>bigint</c> in JavaScript.</summary>
    public static bool IsBigInt(Type type) =>
        type == typeof(long)
        || type == typeof(ulong)
        || type == typeof(Int128)
        || type == typeof(UInt128)
        || (type.IsEnum && IsBigInt(Enum.GetUnderlyingType(type)));

    private void Replace(ReadOnlySpan<byte> number, ReadOnlySpan<byte> suffix)
    {
        var start = (int)_reader.TokenStartIndex;
        _edited ??= new(_json.Length + 32);
        _edited.Write(_json[_copied..start]);
        _edited.Write(number);
        _edited.Write(suffix);
        _copied = start + _reader.ValueSpan.Length;
    }

    private string? VisitItems(Shape? item, object? value)
    {
        var items = (
            item is not { NeedsValue: true } ? null
            : value is IDictionary map ? map.Values
            : value is IEnumerable<KeyValuePair<string, object?>> pairs
            && _reader.TokenType == JsonTokenType.StartObject
                ? pairs.Select(pair => pair.Value)
            : value as IEnumerable
        )?.GetEnumerator();
        using var owned = items as IDisposable;
        string? missing = null;
        for (
            var at = 0;
            _reader.Read()
                && _reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject);
            at++
        )
        {
            var key = _reader.TokenType == JsonTokenType.PropertyName ? ReadName() : null;
            if (Visit(item, items?.MoveNext() == true ? items.Current : null) is { } path)
            {
                missing ??= key is null ? $"[{at}]{path}" : $".{key}{path}";
            }
        }

        return missing;
    }

    private string? VisitMembers(Shape shape, object? value)
    {
        var members = shape.Members;
        Span<bool> isPresent = stackalloc bool[members.Length];
        isPresent.Clear();
        value = shape.Contract.Type.IsInstanceOfType(value) ? value : null;
        string? missing = null;
        while (_reader.Read() && _reader.TokenType == JsonTokenType.PropertyName)
        {
            if (!shape.Positions.TryGetValue(ReadName(), out var at))
            {
                _reader.Skip();
                continue;
            }

            var (member, own, _) = members[at];
            isPresent[at] =
                _reader.TokenType != JsonTokenType.Null
                || own is null
                || member.IsSetNullable
                || member.PropertyType.IsValueType;
            var part =
                value is not null && own is { NeedsValue: true } ? member.Get?.Invoke(value) : null;
            if (Visit(own, part) is { } path)
            {
                missing ??= $".{member.Name}{path}";
            }
        }

        for (var at = 0; _isFromScript && at < members.Length; at++)
        {
            missing ??=
                members[at].IsRequired && !isPresent[at] ? $".{members[at].Info.Name}" : null;
        }

        _hasError |= missing is not null;
        return missing;
    }

    private string ReadName()
    {
        var name = _reader.GetString()!;
        _reader.Read();
        return name;
    }

    private readonly Shape SubtypeOf(Shape shape, object? value)
    {
        if (shape.Contract.PolymorphismOptions is not { } subtypes)
        {
            return shape;
        }

        var (type, tag) = (value?.GetType(), (JsonElement?)null);
        for (
            var reader = _reader;
            tag is null && reader.Read() && reader.TokenType == JsonTokenType.PropertyName;
            reader.Skip()
        )
        {
            tag = reader.ValueTextEquals(subtypes.TypeDiscriminatorPropertyName)
                ? JsonElement.ParseValue(ref reader)
                : null;
        }

        var found = subtypes.DerivedTypes.FirstOrDefault(one =>
            tag is null ? one.DerivedType == type : $"{one.TypeDiscriminator}" == $"{tag}"
        );
        return ShapeOf(shape.Contract.Options, found.DerivedType) ?? shape;
    }

    /// <summary>Caches the parts of a contract.</summary>
    private sealed class Shape(JsonTypeInfo contract)
    {
        private StrongBox<bool>? _needsValue;

        public JsonTypeInfo Contract => contract;

        public Shape? Item => field ??= ShapeOf(contract.Options, contract.ElementType);

        public (JsonPropertyInfo Info, Shape? Shape, bool IsRequired)[] Members =>
            field ??= [
                .. from one in contract.Properties
                where !one.IsExtensionData && (one.Get is not null || one.Set is not null)
                select (
                    one,
                    one.CustomConverter is null
                        ? ShapeOf(contract.Options, one.PropertyType)
                        : null,
                    RequiredMembers.Contains(contract, one)
                ),
            ];

        public Dictionary<string, int> Positions =>
            field ??= Members
                .Index()
                .ToDictionary(
                    one => one.Item.Info.Name,
                    one => one.Index,
                    contract.Options.PropertyNameCaseInsensitive
                        ? StringComparer.OrdinalIgnoreCase
                        : null
                );

        /// <summary>Whether run-time types matter. Other getters and sequences do not run again.</summary>
        public bool NeedsValue => (_needsValue ??= new(IsOpen([]))).Value;

        private bool IsOpen(HashSet<Shape> seen) =>
            contract.Type == typeof(object)
            || contract.PolymorphismOptions is not null
            || (
                seen.Add(this)
                && Members
                    .Select(one => one.Shape)
                    .Append(Item)
                    .Any(one => one?.IsOpen(seen) == true)
            );
    }
}
