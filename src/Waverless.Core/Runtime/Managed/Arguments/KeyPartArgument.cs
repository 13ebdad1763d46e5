using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Binds parameters to named placeholders in the key that started the invocation.
/// </summary>
[RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
[RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
internal static class KeyPartArgument
{
    /// <summary>
    /// Binds a parameter to the key placeholder of the same name. Returns null if there is no such
    /// placeholder.
    /// </summary>
    /// <exception cref="SignatureException">
    /// The parameter's type cannot be parsed from a string, or the parameter is required but some
    /// key patterns lack the placeholder.
    /// </exception>
    public static ParameterBinder? TryBind(
        FunctionParameter parameter,
        KeyPlaceholders placeholders
    )
    {
        var name = parameter.Declaration.Name;
        if (name is null || !placeholders.Contains(name) || IsService(parameter.Declaration))
        {
            return null;
        }

        var type = Nullable.GetUnderlyingType(parameter.Type) ?? parameter.Type;
        if (!IsParsable(type))
        {
            throw new SignatureException(
                $"The parameter {parameter} has the name of a key placeholder, but its type does not "
                    + "implement ISpanParsable; expected a type such as string, int, long or Guid."
            );
        }

        if (!parameter.IsOptional && !placeholders.AllContain(name))
        {
            throw new SignatureException(
                $"The parameter {parameter} has the name of a placeholder that only some of the "
                    + "function's key patterns contain; expected a nullable parameter."
            );
        }

        return (ParameterBinder)
            typeof(KeyPartArgument)
                .GetMethod(nameof(Bind), BindingFlags.Static | BindingFlags.NonPublic)!
                .MakeGenericMethod(type)
                .Invoke(null, [name, parameter])!;
    }

    private static ParameterBinder Bind<T>(string name, FunctionParameter parameter)
        where T : ISpanParsable<T>
    {
        if (!parameter.IsOptional)
        {
            return context => context.GetKeyPart<T>(name);
        }

        var substitute = parameter.Default;
        return context => context.TryGetKeyPart<T>(name, out var part) ? part : substitute;
    }

    private static bool IsService(ParameterInfo declaration) =>
        declaration.IsDefined(typeof(InjectAttribute))
        || declaration.IsDefined(typeof(FromKeyedServicesAttribute));

    private static bool IsParsable(Type type) =>
        type.GetInterfaces()
            .Any(implemented =>
                implemented.IsGenericType
                && implemented.GetGenericTypeDefinition() == typeof(ISpanParsable<>)
                && implemented.GetGenericArguments()[0] == type
            );
}
