using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Functions;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Finds the parameters and members with <see cref="SensitiveAttribute"/> in the input and output of
/// a function.
/// </summary>
internal static class SensitiveMembers
{
    /// <summary>
    /// Copies a function declaration and adds the sensitive members of a JSON type to the copy.
    /// </summary>
    public static FunctionDeclaration AddTo(FunctionDeclaration declaration, JsonTypeInfo type) =>
        Add(declaration, Of(type));

    /// <summary>Returns the names of the sensitive members of a JSON type.</summary>
    public static List<string> Of(JsonTypeInfo type)
    {
        var names = new List<string>();
        Find(type, names, []);
        return names;
    }

    /// <summary>
    /// Copies a function declaration and adds the sensitive parameters of a method to the copy.
    /// Also adds the sensitive members of the method's parameter types and return type.
    /// </summary>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    public static FunctionDeclaration AddTo(FunctionDeclaration declaration, MethodInfo method)
    {
        var names = new List<string>();
        var seen = new HashSet<Type>();
        foreach (var parameter in method.GetParameters())
        {
            if (parameter.IsDefined(typeof(SensitiveAttribute), inherit: true))
            {
                names.Add(parameter.Name!);
            }

            Find(parameter.ParameterType, names, seen);
        }

        Find(method.ReturnType, names, seen);
        return Add(declaration, names);
    }

    private static FunctionDeclaration Add(FunctionDeclaration declaration, List<string> names) =>
        names.Count == 0
            ? declaration
            : declaration with
            {
                Manifest = declaration.Manifest with
                {
                    Sensitive =
                    [
                        .. declaration
                            .Manifest.Sensitive.Concat(names)
                            .Distinct(StringComparer.Ordinal),
                    ],
                },
            };

    private static void Find(JsonTypeInfo type, List<string> names, HashSet<Type> seen)
    {
        if (!seen.Add(type.Type))
        {
            return;
        }

        foreach (var property in type.Properties)
        {
            if (
                IsSensitive(property.AttributeProvider)
                || IsSensitive(property.AssociatedParameter?.AttributeProvider)
            )
            {
                names.Add(property.Name);
            }

            if (type.Options.TryGetTypeInfo(property.PropertyType, out var content))
            {
                Find(content, names, seen);
            }
        }

        if (type.ElementType is { } element && type.Options.TryGetTypeInfo(element, out var item))
        {
            Find(item, names, seen);
        }
    }

    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    private static void Find(Type type, List<string> names, HashSet<Type> seen)
    {
        if (!seen.Add(type))
        {
            return;
        }

        foreach (var part in type.GetGenericArguments())
        {
            Find(part, names, seen);
        }

        if (type.GetElementType() is { } element)
        {
            Find(element, names, seen);
        }

        if (type.Assembly == typeof(object).Assembly || type.IsInterface || type.IsPrimitive)
        {
            return;
        }

        // In a positional record, the compiler puts attributes on the constructor's parameters, not
        // on the properties.
        var parameters = type.GetConstructors()
            .SelectMany(static constructor => constructor.GetParameters())
            .Where(static parameter => IsSensitive(parameter))
            .Select(static parameter => parameter.Name)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var property in type.GetProperties())
        {
            if (IsSensitive(property) || parameters.Contains(property.Name))
            {
                names.Add(
                    property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? property.Name
                );
            }

            Find(property.PropertyType, names, seen);
        }
    }

    private static bool IsSensitive(ICustomAttributeProvider? provider) =>
        provider?.IsDefined(typeof(SensitiveAttribute), inherit: true) == true;
}
