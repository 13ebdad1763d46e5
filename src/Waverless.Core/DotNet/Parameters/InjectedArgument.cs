using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Runtime.Managed;

/// <summary>Binds parameters that are services from the invocation's scope.</summary>
internal static class InjectedArgument
{
    public static bool IsMarked(ParameterInfo declaration) =>
        declaration.IsDefined(typeof(InjectAttribute))
        || declaration.IsDefined(typeof(FromKeyedServicesAttribute));

    public static bool IsService(Type type, IServiceProviderIsService? known) =>
        typeof(DbTransaction).IsAssignableFrom(type) || IsRegistered(type, known);

    /// <exception cref="SignatureException">A required service is not registered.</exception>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    public static ParameterBinder Bind(
        FunctionParameter parameter,
        IServiceProviderIsService? known
    )
    {
        if (parameter.Declaration.GetCustomAttribute<FromKeyedServicesAttribute>() is { } keyed)
        {
            return Keyed(parameter, keyed.Key, known as IServiceProviderIsKeyedService);
        }

        if (!parameter.IsOptional && known?.IsService(parameter.Type) == false)
        {
            throw Missing(parameter, "");
        }

        var (type, substitute) = (parameter.Type, parameter.Default);
        return parameter.IsOptional
            ? context => context.Services.GetService(type) ?? substitute
            : context => context.Services.GetRequiredService(type);
    }

    [RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
    private static ParameterBinder Keyed(
        FunctionParameter parameter,
        object? key,
        IServiceProviderIsKeyedService? known
    )
    {
        if (!parameter.IsOptional && known?.IsKeyedService(parameter.Type, key) == false)
        {
            throw Missing(parameter, $" under the key '{key}'");
        }

        var (type, substitute) = (parameter.Type, parameter.Default);
        return parameter.IsOptional
            ? context => context.Services.GetKeyedServices(type, key).LastOrDefault() ?? substitute
            : context => context.Services.GetRequiredKeyedService(type, key);
    }

    // For IEnumerable<T>, checks whether T is registered, because containers resolve IEnumerable<T>
    // for any T.
    private static bool IsRegistered(Type type, IServiceProviderIsService? known)
    {
        if (known is null || PayloadTypes.IsPlain(type))
        {
            return false;
        }

        var isList = type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IEnumerable<>);
        var service = isList ? type.GetGenericArguments()[0] : type;
        return known.IsService(service)
            && (known as KnownServices)?.IsImplicitList(service) != true;
    }

    private static SignatureException Missing(FunctionParameter parameter, string where) =>
        new(
            $"The parameter {parameter} requires a service that is not registered{where}."
                + NeededService.HintFor(parameter.Type)
        );
}
