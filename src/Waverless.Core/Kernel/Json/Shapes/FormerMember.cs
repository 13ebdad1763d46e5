using System.Reflection;

namespace Waverless.Serialization;

/// <summary>A name that a type or method declares with <c>[FormerMember]</c>.</summary>
/// <param name="Name">The former name.</param>
/// <param name="Current">Name of the member that receives the value. Null for a retired member.</param>
internal sealed record FormerMember(string Name, string? Current)
{
    /// <summary>Returns the declarations of a method, or of a type and its base types.</summary>
    public static FormerMember[] Of(MemberInfo? owner)
    {
        if (
            owner is null
            || owner == typeof(object)
            || owner == typeof(ValueType)
            || owner == typeof(Enum)
        )
        {
            return [];
        }

        // C# scripts cannot reference the host's assemblies, so they have their own attribute.
        var own = owner
            .CustomAttributes.Where(one =>
                one.AttributeType.FullName
                    is "Waverless.Functions.FormerMemberAttribute"
                        or "Waverless.Scripts.FormerMemberAttribute"
            )
            .Select(one => new FormerMember(
                (string)one.ConstructorArguments[0].Value!,
                (string?)one.ConstructorArguments[1].Value
            ));
        return [.. own, .. Of((owner as Type)?.BaseType)];
    }

    /// <summary>Returns the declaration for a name in JSON. Null if there is none.</summary>
    public static FormerMember? Find(FormerMember[] all, string name) =>
        Array.Find(all, one => AreAlike(one.Name, name));

    /// <summary>Returns whether two names are the same in a built-in naming policy.</summary>
    public static bool AreAlike(string? left, string? right) =>
        string.Equals(Letters(left), Letters(right), StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the attribute as C# code, for error messages.</summary>
    public override string ToString() =>
        Current is null
            ? $"[FormerMember(\"{Name}\")]"
            : $"[FormerMember(\"{Name}\", \"{Current}\")]";

    private static string? Letters(string? name) =>
        name?.Replace("_", "", StringComparison.Ordinal).Replace("-", "", StringComparison.Ordinal);
}
