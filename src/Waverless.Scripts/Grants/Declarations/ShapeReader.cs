using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Runtime.Managed;

namespace Waverless.Scripts.Grants;

/// <summary>Derives shapes from the contracts of System.Text.Json. Not thread-safe.</summary>
[RequiresUnreferencedCode(GrantBinder.ReflectionWarning)]
[RequiresDynamicCode(GrantBinder.ReflectionWarning)]
internal sealed class ShapeReader(GrantJson json)
{
    private readonly Dictionary<(Type, string? Values), NamedType> _named = [];
    private readonly NullabilityInfoContext _nullability = new();

    public GrantJson Json => json;

    /// <exception cref="SignatureException">JSON cannot carry the type.</exception>
    public JsonShape Read(Type type, NullabilityInfo? nullability) =>
        Read(type, nullability, null, []);

    private JsonShape Read(
        Type declared,
        NullabilityInfo? nullability,
        JsonPropertyInfo? member,
        Type[] outer
    )
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        var contract = json.Input.GetTypeInfo(type);
        var shape = contract.Kind switch
        {
            _ when type.IsEnum => ReadEnum(declared, type, member?.CustomConverter),
            _ when member?.CustomConverter is not null
                    || outer.Contains(type)
                    || contract.Converter.GetType().Assembly != typeof(JsonConverter).Assembly =>
                new UnknownShape(),
            JsonTypeInfoKind.Object => new NamedShape(ReadObject(contract)),
            JsonTypeInfoKind.None => ReadScalar(contract, member),
            _ => new CollectionShape(
                Read(
                    contract.ElementType!,
                    nullability?.ElementType
                        ?? nullability?.GenericTypeArguments.LastOrDefault(one =>
                            one.Type == contract.ElementType
                        ),
                    member,
                    [.. outer, type]
                ),
                contract.KeyType is { } key ? Read(key, null) : null
            ),
        };

        // The compiler omits the annotations of some lambdas, so an unknown state does not allow null.
        return shape with
        {
            IsNullable =
                type != declared
                || type == typeof(JsonElement)
                || (!type.IsValueType && nullability?.ReadState == NullabilityState.Nullable),
        };
    }

    private JsonShape ReadScalar(JsonTypeInfo contract, JsonPropertyInfo? member)
    {
        var type = contract.Type;
        if (contract.Converter.GetType().Name.StartsWith("Unsupported", StringComparison.Ordinal))
        {
            throw Unsupported(type);
        }

        var handling = member is null
            ? null
            : member.NumberHandling ?? json.Input.GetTypeInfo(member.DeclaringType).NumberHandling;
        var isQuoted = handling?.HasFlag(JsonNumberHandling.WriteAsString) == true;
        return type.Name switch
        {
            "Boolean" => new ScalarShape(type, "boolean"),
            "Byte"
            or "SByte"
            or "Int16"
            or "UInt16"
            or "Int32"
            or "UInt32"
            or "Int64"
            or "UInt64"
            or "Int128"
            or "UInt128"
            or "Half"
            or "Single"
            or "Double"
            or "Decimal" => new ScalarShape(type, isQuoted ? "string" : "number"),
            "Byte[]" or "Memory`1" or "ReadOnlyMemory`1" => new ScalarShape(
                typeof(byte[]),
                "string"
            ),
            "String"
            or "Char"
            or "Guid"
            or "DateTime"
            or "DateTimeOffset"
            or "DateOnly"
            or "TimeOnly"
            or "TimeSpan"
            or "Uri"
            or "Version" => new ScalarShape(type, "string"),
            _ => new UnknownShape(),
        };
    }

    private JsonShape ReadEnum(Type declared, Type type, JsonConverter? converter)
    {
        var options = json.Output;
        if (converter is not null)
        {
            options = new(options);
            options.Converters.Insert(0, converter);
        }

        var read = new EnumType(type);
        foreach (var field in type.GetFields(BindingFlags.Public | BindingFlags.Static))
        {
            var value = field.GetValue(null);
            read.Values.Add(
                (
                    field.Name,
                    (Int128)Convert.ToDecimal(value, CultureInfo.InvariantCulture),
                    JsonSerializer.SerializeToElement(value, declared, options)
                )
            );
        }

        if (
            !read.Values.TrueForAll(value =>
                read.IsText
                    ? value.Json.ValueKind == JsonValueKind.String
                    : value.Json.GetRawText() == value.Number.ToString(CultureInfo.InvariantCulture)
            )
        )
        {
            return new UnknownShape();
        }

        var key = (type, string.Join(',', read.Values.Select(value => value.Json)));
        _named.TryAdd(key, read);
        return new NamedShape(_named[key]);
    }

    private ObjectType ReadObject(JsonTypeInfo contract)
    {
        var (type, subtypes) = (contract.Type, contract.PolymorphismOptions);
        if (_named.TryGetValue((type, null), out var known))
        {
            return (ObjectType)known;
        }

        // The properties of a Task, Stream or BigInteger are not its value.
        if (
            type.Namespace?.Split('.')
                is ["System", ..]
                    or ["Microsoft", "AspNetCore", "Http" or "Mvc", ..]
            && !type.IsAssignableTo(typeof(ITuple))
            && type.Name != "KeyValuePair`2"
        )
        {
            throw Unsupported(type);
        }

        var read = new ObjectType(type)
        {
            Discriminator = subtypes?.TypeDiscriminatorPropertyName,
            IsOpen = contract.Properties.Any(property => property.IsExtensionData),
            CanBeRead =
                subtypes is not null
                || contract.CreateObject is not null
                || (
                    !type.IsAbstract
                    && (contract.ConstructorAttributeProvider as ConstructorInfo)
                        ?.GetParameters()
                        .Length
                        == contract.Properties.Count(one =>
                            one.AssociatedParameter is { IsMemberInitializer: false }
                        )
                ),
            Comparison = json.Input.PropertyNameCaseInsensitive
                ? StringComparison.OrdinalIgnoreCase
                : StringComparison.Ordinal,
        };
        _named[(type, null)] = read;
        read.Members.AddRange(
            contract
                .Properties.Where(one =>
                    !one.IsExtensionData && (one.Get is not null || one.Set is not null)
                )
                .Select(one => ReadMember(contract, one))
        );
        foreach (var subtype in subtypes?.DerivedTypes ?? [])
        {
            read.Cases.Add(
                (
                    ReadObject(json.Input.GetTypeInfo(subtype.DerivedType)),
                    subtype.TypeDiscriminator is { } tag
                        ? JsonSerializer.SerializeToElement(tag, JsonSerializerOptions.Default)
                        : null
                )
            );
        }

        return read;
    }

    private ObjectMember ReadMember(JsonTypeInfo owner, JsonPropertyInfo property)
    {
        var nullability = property.AttributeProvider switch
        {
            PropertyInfo member => _nullability.Create(member),
            FieldInfo member => _nullability.Create(member),
            _ => null,
        };
        var shape = Read(property.PropertyType, nullability, property, []);
        shape = shape with { IsNullable = shape.IsNullable || property.IsGetNullable };
        var parameter = property.AssociatedParameter is { IsMemberInitializer: false } own
            ? own
            : null;
        var handling =
            property.ObjectCreationHandling
            ?? owner.PreferredPropertyObjectCreationHandling
            ?? owner.Options.PreferredObjectCreationHandling;
        return new(
            property.Name,
            (property.AttributeProvider as MemberInfo)?.Name ?? property.Name,
            shape
        )
        {
            CanSet =
                property.Set is not null
                || parameter is not null
                || handling == JsonObjectCreationHandling.Populate,
            IsRequired =
                property.IsRequired
                || (parameter is { HasDefaultValue: false } && !shape.IsNullable),
            CanBeOmitted = property.ShouldSerialize is not null || property.Get is null,
            Position = parameter?.Position,
            Default = parameter is { HasDefaultValue: true } ? parameter.DefaultValue : null,
        };
    }

    private static SignatureException Unsupported(Type type) =>
        new(
            $"JSON cannot carry the type {TypeText.Of(type)}. Use another type, or add a JSON converter."
        );
}
