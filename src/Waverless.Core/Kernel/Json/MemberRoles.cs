using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>
/// Separates data, whose loss is corruption, from state that a program can omit on purpose. The result
/// depends only on declarations, so that the replay of a workflow refuses the same values.
/// </summary>
internal static class MemberRoles
{
    /// <summary>Only the name distinguishes a list of pending events from a list of order lines.</summary>
    private static readonly string[] TransientWords =
    [
        "cache",
        "change",
        "dirty",
        "error",
        "event",
        "modified",
        "notification",
        "parent",
        "pending",
        "uncommitted",
    ];

    /// <summary>Returns whether a value that differs after reading a restored member is corrupted.</summary>
    public static bool IsData(JsonPropertyInfo member, JsonTypeInfo owner)
    {
        var type = Nullable.GetUnderlyingType(member.PropertyType) ?? member.PropertyType;
        var declaration = DeclarationOf(member, owner);
        if (
            member.AssociatedParameter is { IsMemberInitializer: false }
            || WholeContract.IsPopulated(member, owner)
            || (type != typeof(bool) && ReadLogic.ExistsInSetter(declaration))
        )
        {
            return true;
        }

        // Other setters and callbacks maintain flags, timestamps and caches.
        return IsReadWrite(member, owner)
            && owner.OnDeserialized is null
            && type != typeof(bool)
            && type != typeof(DateTime)
            && type != typeof(DateTimeOffset)
            && !IsTransient(member.Name);
    }

    /// <summary>Returns whether a type is that of the value itself, or of a read-write member.</summary>
    public static bool IsData(Type type, JsonTypeInfo root) =>
        root.Type == type
        || WholeContract
            .PartsOf(
                root,
                (member, owner) =>
                    WholeContract.CanBeCreated(owner)
                    && WholeContract.IsRestored(member, owner)
                    && (
                        IsReadWrite(member, owner)
                        || (member.PropertyType != type && !IsTransient(member.Name))
                    )
            )
            .Any(part => part.Type == type);

    public static bool IsDataOfCollection(MemberInfo member) =>
        member is PropertyInfo { SetMethod.IsPublic: true } or FieldInfo { IsInitOnly: false }
        && !IsTransient(member.Name);

    /// <summary>Returns whether a member lists items of a concrete type, and is not transient.</summary>
    public static bool IsDataList(string name, Type list) =>
        (list.IsArray ? [list.GetElementType()!] : list.GenericTypeArguments)
            is [{ IsAbstract: false } item]
        && item != typeof(object)
        && !HiddenState.IsInfrastructure(item)
        && !IsTransient(name)
        && !IsTransient(item.Name);

    /// <summary>Returns whether a member is a list of data that a field of its owner can hold.</summary>
    public static bool ShowsDataList(JsonPropertyInfo member, JsonTypeInfo owner) =>
        IsDataList(member.Name, member.PropertyType)
        && HiddenState.IgnoreConditionOf(member) != JsonIgnoreCondition.WhenReading
        && (
            member.Set is not null
            || !RuntimeFeature.IsDynamicCodeSupported
            || HiddenState
                .FieldsOf(owner.Type)
                .Any(one =>
                    one.FieldType.IsAssignableTo(typeof(IEnumerable))
                    && one.FieldType != typeof(string)
                    && !one.IsDefined(typeof(CompilerGeneratedAttribute))
                    && !IsTransient(one.Name)
                )
        );

    private static bool IsTransient(string name) =>
        JsonNamingPolicy
            .SnakeCaseLower.ConvertName(name)
            .Split('_', '-')
            .Any(word => TransientWords.Any(one => word.StartsWith(one, StringComparison.Ordinal)));

    private static bool IsReadWrite(JsonPropertyInfo member, JsonTypeInfo owner) =>
        member.AssociatedParameter is not null
        || DeclarationOf(member, owner) is not { } declaration
        || declaration
            is PropertyInfo { SetMethod.IsPublic: true }
                or FieldInfo { IsInitOnly: false }
        || declaration.IsDefined(typeof(JsonIncludeAttribute));

    /// <summary>The generated contract of an entity has only the names of its members.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "A member without metadata counts as read-write."
    )]
    private static MemberInfo? DeclarationOf(JsonPropertyInfo member, JsonTypeInfo owner) =>
        member.AttributeProvider as MemberInfo
        ?? Array.Find(
            owner.Type.GetProperties(),
            one => one.Name.Equals(member.Name, StringComparison.OrdinalIgnoreCase)
        );
}
