using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Waverless.RabbitMQ;

/// <summary>The names that MassTransit gives a message type at its default settings.</summary>
internal static class MassTransitNames
{
    private const string Prefix = "urn:message:";

    public static string UrnOf(Type type) =>
        InheritedOf(type, "MessageUrn") switch
        {
            [{ Value: string urn }, { Value: false }] => urn,
            [{ Value: string urn }, ..] => Prefix + urn,
            _ => Prefix + UrnPartOf(type),
        };

    public static string ExchangeOf(Type type) =>
        InheritedOf(type, "EntityName") is [{ Value: string name }]
            ? name
            : ExchangePartOf(type, null);

    public static bool HasExchange(Type type) => ArgumentsOf(type, "ExcludeFromTopology") is null;

    /// <summary>Returns the base classes and interfaces as which consumers can receive a type.</summary>
    public static IEnumerable<Type> ParentsOf(
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.Interfaces)] Type type
    ) => WithBases(type).Skip(1).Concat(type.GetInterfaces()).Where(IsMessage);

    /// <exception cref="ArgumentException">MassTransit would refuse the type.</exception>
    public static void Validate(Type type)
    {
        if (!IsMessage(type))
        {
            throw new ArgumentException(
                $"'{type}' is not a message type of MassTransit; expected a class or interface in a "
                    + "namespace of yours. You can also pass the type's URN."
            );
        }
    }

    /// <exception cref="ArgumentException">The text is not a URN.</exception>
    public static void Validate(string urn)
    {
        if (!Uri.TryCreate(urn, UriKind.Absolute, out _))
        {
            throw new ArgumentException(
                $"'{urn}' is not a message type; expected '{Prefix}NAMESPACE:TYPE'.",
                nameof(urn)
            );
        }
    }

    private static bool IsMessage(Type type) =>
        type is { IsArray: false, Namespace: { } space }
        && space.Split('.')[0] != "System"
        && (space, type.Name) != ("MassTransit", "CorrelatedBy`1");

    private static IEnumerable<Type> WithBases(Type? type) =>
        type is null ? [] : WithBases(type.BaseType).Prepend(type);

    private static IList<CustomAttributeTypedArgument>? InheritedOf(Type type, string attribute) =>
        WithBases(type)
            .Select(one => ArgumentsOf(one, attribute))
            .FirstOrDefault(one => one is not null);

    // A shared contract can have these attributes, but this package does not reference MassTransit.
    private static IList<CustomAttributeTypedArgument>? ArgumentsOf(Type type, string attribute) =>
        type
            .CustomAttributes.FirstOrDefault(one =>
                one.AttributeType.FullName == $"MassTransit.{attribute}Attribute"
            )
            ?.ConstructorArguments;

    // The declaring type of a nested type is open, and its type parameters have empty names.
    private static string UrnPartOf(Type type)
    {
        if (type.IsGenericParameter)
        {
            return "";
        }

        var scope = type.DeclaringType is { } owner
            ? UrnPartOf(owner) + "+"
            : NamespaceOf(type, null);
        var name = scope + NameOf(type);
        var arguments = type.GetGenericArguments().Select(one => $"[{UrnPartOf(one)}]");
        return type.IsGenericType ? $"{name}[{string.Join(',', arguments)}]" : name;
    }

    private static string ExchangePartOf(Type type, string? outer)
    {
        if (type.IsGenericParameter)
        {
            return "";
        }

        var scope = type.DeclaringType is { } owner
            ? ExchangePartOf(owner, outer) + "-"
            : NamespaceOf(type, outer);
        var name = scope + NameOf(type);
        var arguments = type.GetGenericArguments()
            .Select(one => ExchangePartOf(one, type.Namespace));
        return type.IsGenericType ? $"{name}--{string.Join("::", arguments)}--" : name;
    }

    private static string NamespaceOf(Type type, string? outer) =>
        type.Namespace is { } space && space != outer ? space + ":" : "";

    private static string NameOf(Type type) =>
        type.IsGenericType ? type.Name.Split('`')[0] : type.Name;
}
