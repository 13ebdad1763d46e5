using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Entities.Json;

/// <summary>
/// Extends the contract from a JSON context, so that it keeps fields, tuples and properties without a
/// public setter, and rejects undeclared subtypes.
/// </summary>
internal sealed class ContextContract
{
    private const BindingFlags Own =
        BindingFlags.Instance
        | BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.DeclaredOnly;

    private const string Reason = "Fields are inspected only where dynamic code is supported.";

    private static readonly Type[] Stacks =
    [
        typeof(Stack<>),
        typeof(ConcurrentStack<>),
        typeof(ImmutableStack<>),
        typeof(IImmutableStack<>),
    ];

    private bool _isChanged;

    /// <summary>Whether some values of the type cannot be restored from their JSON.</summary>
    public bool CanLoseState { get; private set; }

    /// <summary>Returns the error for an instance of a subtype that would be read as its base.</summary>
    public static NotSupportedException UndeclaredSubtype(Type actual, Type declared) =>
        new(
            $"An instance of {actual.Name} cannot be stored, because it would be read as "
                + $"{declared.Name}. Add [JsonDerivedType(typeof({actual.Name}), \"{actual.Name}\")] "
                + $"to {declared.Name}."
        );

    /// <summary>
    /// Returns the extended contract. Returns the original contract, which serializes faster, if no
    /// extension is needed.
    /// </summary>
    public JsonTypeInfo<T> Extend<T>(JsonTypeInfo<T> json)
    {
        if (json.Options.TypeInfoResolver is not { } resolver)
        {
            return json;
        }

        var options = new JsonSerializerOptions(json.Options)
        {
            IncludeFields = true,
            TypeInfoResolver = resolver.WithAddedModifier(Modify),
        };
        options.MakeReadOnly();
        var extended = (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));
        return _isChanged ? extended : json;

        void Modify(JsonTypeInfo info) => Extend(info, isEntity: info.Type == typeof(T));
    }

    private void Extend(JsonTypeInfo info, bool isEntity)
    {
        // System.Text.Json reverses a stack, and reads a subtype without a discriminator as its base.
        CanLoseState |=
            (info.Type.IsGenericType && Stacks.Contains(info.Type.GetGenericTypeDefinition()))
            || info.PolymorphismOptions?.DerivedTypes.Any(one => one.TypeDiscriminator is null)
                == true;
        if (info.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        if (!info.Type.IsSealed && info.PolymorphismOptions is null)
        {
            RejectSubtypes(info);

            // The codec checks the entity's own type, which needs no change of the contract.
            _isChanged |= !isEntity || info.Properties.Any(one => Mentions(one, info.Type));
        }

        var (restored, hasReadOnly) = (0, false);
        foreach (var property in info.Properties.Where(property => property.Get is not null))
        {
            var isAdded = property.AttributeProvider is FieldInfo;
            if (!IsRestored(property, info) && SetterOf(property) is { } setter)
            {
                property.Set = setter;
                isAdded = true;
            }

            // System.Text.Json can write some classes that it cannot create.
            var type = property.PropertyType;
            CanLoseState |= isAdded && !type.IsValueType && type != typeof(string);
            _isChanged |= isAdded;
            restored += IsRestored(property, info) ? 1 : 0;
            hasReadOnly |= !IsRestored(property, info);
        }

        CanLoseState |= hasReadOnly && CanHaveMoreFields(info.Type, restored);
    }

    private static bool Mentions(JsonPropertyInfo property, Type type) =>
        property.PropertyType == type
        || property.PropertyType.GetElementType() == type
        || property.PropertyType.GenericTypeArguments.Contains(type);

    private static void RejectSubtypes(JsonTypeInfo info)
    {
        var (declared, next) = (info.Type, info.OnSerializing);
        info.OnSerializing = value =>
        {
            if (value.GetType() != declared)
            {
                throw UndeclaredSubtype(value.GetType(), declared);
            }

            next?.Invoke(value);
        };
    }

    private static bool IsRestored(JsonPropertyInfo property, JsonTypeInfo owner) =>
        property.Set is not null
        || property.AssociatedParameter is not null
        || (
            (
                property.ObjectCreationHandling
                ?? owner.PreferredPropertyObjectCreationHandling
                ?? owner.Options.PreferredObjectCreationHandling
            ) == JsonObjectCreationHandling.Populate
            && property.PropertyType is { IsValueType: false } type
            && type != typeof(string)
        );

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Reason)]
    private static Action<object, object?>? SetterOf(JsonPropertyInfo property)
    {
        if (property.Options.IgnoreReadOnlyProperties)
        {
            return null;
        }

        return property.AttributeProvider switch
        {
            FieldInfo field => field.SetValue,
            PropertyInfo { SetMethod: not null } hidden => hidden.SetValue,
            PropertyInfo { DeclaringType: { } owner } automatic
                when RuntimeFeature.IsDynamicCodeSupported
                    && owner.GetField($"<{automatic.Name}>k__BackingField", Own) is { } field =>
                field.SetValue,
            _ => null,
        };
    }

    /// <summary>Returns false if the properties that are not restored can only be computed.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Reason)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Reason)]
    private static bool CanHaveMoreFields(Type type, int restored)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            return true;
        }

        var fields = 0;
        for (var at = type; at is not null; at = at.BaseType)
        {
            fields += at.GetFields(Own).Length;
        }

        return fields > restored;
    }
}
