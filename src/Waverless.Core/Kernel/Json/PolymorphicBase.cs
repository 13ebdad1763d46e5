using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>Finds the base type whose contract gives a subtype its discriminator.</summary>
internal static class PolymorphicBase
{
    public static bool Declares(JsonTypeInfo owner, Type subtype) =>
        owner.PolymorphismOptions!.DerivedTypes.Any(one =>
            one.DerivedType == subtype && one.TypeDiscriminator is not null
        );

    /// <summary>Returns the base type that writes a discriminator. Null if there is none.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "An interface that has JSON metadata is not trimmed."
    )]
    public static JsonTypeInfo? Find(JsonTypeInfo declared)
    {
        // A receiver of the subtype itself would reject the discriminator, or keep it as extension data.
        var unmapped = declared.UnmappedMemberHandling ?? declared.Options.UnmappedMemberHandling;
        if (
            declared is not { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null }
            || unmapped == JsonUnmappedMemberHandling.Disallow
            || declared.Properties.Any(one => one.IsExtensionData)
        )
        {
            return null;
        }

        var bases = new List<Type>();
        for (var type = declared.Type.BaseType; type is not null; type = type.BaseType)
        {
            bases.Add(type);
        }

        var owners = bases
            .Concat(declared.Type.GetInterfaces())
            .Where(type => type.IsDefined(typeof(JsonDerivedTypeAttribute), inherit: false))
            .Select(type => ContractOf(type, declared.Options))
            .Where(owner => owner?.PolymorphismOptions is not null)
            .ToList();
        return owners.Find(owner => Declares(owner!, declared.Type))
            ?? owners.Find(owner => !owner!.Type.IsAbstract);
    }

    /// <summary>Returns null if the options have no valid contract for the type.</summary>
    public static JsonTypeInfo? ContractOf(Type type, JsonSerializerOptions options)
    {
        try
        {
            return options.TryGetTypeInfo(type, out var contract) ? contract : null;
        }
        catch (Exception failure) when (JsonCodec.IsUnsupported(failure))
        {
            // For example, a property has the discriminator's name. The subtype can still be written.
            return null;
        }
    }
}
