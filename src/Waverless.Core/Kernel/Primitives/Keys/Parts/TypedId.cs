using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Waverless.Kv;

/// <summary>Converts between a strongly typed id and the value that keys and indexes contain.</summary>
/// <remarks>
/// The value of a wrapper is its only field, so adding <c>ToString</c> or <c>TryParse</c> changes no key.
/// The value of any other type with <c>TryParse</c> is its text.
/// </remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Reason)]
internal sealed class TypedId
{
    /// <summary>The members of an id that a trimmed program must keep.</summary>
    public const DynamicallyAccessedMemberTypes Members =
        DynamicallyAccessedMemberTypes.AllFields
        | DynamicallyAccessedMemberTypes.PublicConstructors
        | DynamicallyAccessedMemberTypes.PublicProperties
        | DynamicallyAccessedMemberTypes.PublicMethods
        | DynamicallyAccessedMemberTypes.NonPublicMethods;

    private const string Reason = "Generated code keeps the members of the ids that it uses.";
    private const BindingFlags AnyAccess = BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly ConditionalWeakTable<Type, TypedId> Known = [];

    private readonly Type _type;
    private readonly FieldInfo? _field;
    private readonly ConstructorInfo? _wrap;
    private readonly MethodInfo? _parse;

    private TypedId(Type type)
    {
        _type = type;
        if (
            type.IsEnum
            || type.IsAbstract
            || type.Assembly.FullName!.StartsWith("System.", StringComparison.Ordinal)
        )
        {
            return;
        }

        if (FieldsOf(type).ToList() is [var only] && IsKeyType(only.FieldType))
        {
            _wrap = type.GetConstructor(
                BindingFlags.Instance | BindingFlags.Public | BindingFlags.ExactBinding,
                [only.FieldType]
            );
            _field = _wrap is null ? null : only;
            var shown =
                type.GetProperties(BindingFlags.Instance | BindingFlags.Public)
                    .Where(one => one.PropertyType == only.FieldType)
                    .MaxBy(one => only.Name.Contains(one.Name, StringComparison.OrdinalIgnoreCase))
                ?? (MemberInfo)only;
            JsonName =
                shown.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name
                ?? JsonNamingPolicy.CamelCase.ConvertName(shown.Name);
        }

        _parse =
            FindParser(type, typeof(string), typeof(IFormatProvider))
            ?? FindParser(type, typeof(string));
    }

    public bool IsWrapper => _field is not null;

    public Type ValueType => _field?.FieldType ?? typeof(string);

    /// <summary>Name of a wrapper's value in JSON.</summary>
    public string JsonName { get; } = "value";

    /// <summary>Describes a type, which can be nullable. Returns null if the type is not an id.</summary>
    public static TypedId? Of(Type type) =>
        Known.GetValue(type, static type => new(Nullable.GetUnderlyingType(type) ?? type)) is var id
        && (id.IsWrapper || id._parse is not null)
            ? id
            : null;

    /// <summary>Returns whether keys can contain the values of a type without a conversion.</summary>
    public static bool IsKeyType(Type type) =>
        type == typeof(string)
        || type == typeof(Guid)
        || type == typeof(DateOnly)
        || (!type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.UInt64);

    /// <summary>Parses a value of a key type. Throws if the text is invalid.</summary>
    public static object ParseValue(string text, Type type) =>
        type == typeof(Guid) ? Guid.Parse(text)
        : type == typeof(DateOnly) ? DateOnly.Parse(text, CultureInfo.InvariantCulture)
        : Convert.ChangeType(text, type, CultureInfo.InvariantCulture);

    /// <exception cref="NotSupportedException">The type is not an id.</exception>
    public static TypedId Require(Type type) =>
        Of(type)
        ?? throw new NotSupportedException(
            $"{type.Name} is not an id; expected one field with a public constructor, or TryParse."
        );

    /// <summary>Returns the text of an id's value. Null if the value is null.</summary>
    public string? TextOf(object? id) => Format(ValueOf(id));

    /// <exception cref="NotSupportedException">Another id could have the same value.</exception>
    public object? ValueOf(object? id) =>
        id is null ? null
        : id.GetType() != _type
            ? throw new NotSupportedException(
                $"An id of type {id.GetType().Name} would be read as {_type.Name}. Use only one type."
            )
        : _field is not null ? _field.GetValue(id)
        : Format(id) is { } text && id.Equals(TryParse(text)) ? text
        : throw new NotSupportedException(
            $"{_type.Name}.TryParse does not return an equal id for the text of an id. Implement "
                + "ToString and Equals."
        );

    /// <summary>Reads the text of a request, or else of a value. Null if the text is invalid.</summary>
    public object? FromRequest(string text) => TryParse(text) ?? TryWrap(text);

    /// <summary>Reads the text of a value, or else of a request. Null if the text is invalid.</summary>
    public object? FromValue(string text) => TryWrap(text) ?? TryParse(text);

    private static string? Format(object? value) =>
        value is IFormattable formatted
            ? formatted.ToString(value is DateOnly ? "O" : null, CultureInfo.InvariantCulture)
            : value?.ToString();

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type?.GetFields(AnyAccess | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            .Concat(FieldsOf(type.BaseType))
        ?? [];

    // The name of an explicit implementation begins with its interface.
    private static MethodInfo? FindParser(Type type, params Type[] first) =>
        type.GetMethods(AnyAccess | BindingFlags.Static | BindingFlags.FlattenHierarchy)
            .FirstOrDefault(method =>
                method.Name.Split('.')[^1] == "TryParse"
                && method
                    .GetParameters()
                    .Select(one => one.ParameterType)
                    .SequenceEqual([.. first, type.MakeByRefType()])
            );

    private object? TryParse(string text)
    {
        object?[] arguments =
            _parse?.GetParameters().Length == 3
                ? [text, CultureInfo.InvariantCulture, null]
                : [text, null];
        try
        {
            return _parse?.Invoke(null, arguments) is true ? arguments[^1] : null;
        }
        catch (TargetInvocationException)
        {
            return null;
        }
    }

    private object? TryWrap(string text)
    {
        try
        {
            return _wrap?.Invoke([ParseValue(text, ValueType)]);
        }
        catch (Exception invalid)
            when (invalid is FormatException or OverflowException or TargetInvocationException)
        {
            return null;
        }
    }
}
