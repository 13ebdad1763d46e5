using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>Decides which members the values of a script must have.</summary>
internal static class RequiredMembers
{
    public static bool Contains(JsonTypeInfo type, JsonPropertyInfo member) =>
        member.IsRequired
        || (
            member.ShouldSerialize is null
            && (
                member.AssociatedParameter is { IsMemberInitializer: false } parameter
                    ? parameter is { HasDefaultValue: false, IsNullable: false }
                    : member is { IsSetNullable: false, Set: not null }
                        && (
                            type.Type.IsAssignableTo(typeof(ITuple))
                            || IsParameterOfStruct(type.Type, member)
                        )
            )
        );

    // System.Text.Json creates a struct without its constructor, and then sets the members.
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "A constructor that is trimmed requires no member."
    )]
    private static bool IsParameterOfStruct(Type type, JsonPropertyInfo member) =>
        type.IsValueType
        && type.GetConstructors() is [_, ..] constructors
        && constructors.All(constructor =>
            constructor
                .GetParameters()
                .Any(parameter =>
                    !parameter.HasDefaultValue
                    && string.Equals(
                        parameter.Name,
                        (member.AttributeProvider as MemberInfo)?.Name ?? member.Name,
                        StringComparison.OrdinalIgnoreCase
                    )
                )
        );
}
