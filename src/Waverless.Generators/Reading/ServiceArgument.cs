using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Waverless.Generators.Reading;

/// <summary>An argument that comes from the service provider.</summary>
/// <param name="Value">Expression that resolves the service.</param>
/// <param name="Requirement">
/// Builder call that declares the service as required. Null if it is optional.
/// </param>
internal sealed record ServiceArgument(string Value, string? Requirement)
{
    private const string Plain =
        "global::Microsoft.Extensions.DependencyInjection.ServiceProviderServiceExtensions";

    private const string Keyed =
        "global::Microsoft.Extensions.DependencyInjection.ServiceProviderKeyedServiceExtensions";

    /// <summary>Returns whether an attribute marks the parameter as a service.</summary>
    public static bool IsMarked(Parameter parameter) =>
        parameter.Find(Names.Inject) is not null
        || parameter.Find(Names.Keyed) is not null
        || RequestArgument.IsService(parameter);

    /// <summary>Returns whether the type is a database transaction, such as NpgsqlTransaction.</summary>
    public static bool IsTransaction(ITypeSymbol type) =>
        type.BaseType is { } parent
        && (Names.Of(parent) == Names.Transaction || IsTransaction(parent));

    public static ServiceArgument Read(Parameter parameter, string services)
    {
        var type = Names.Of(parameter.Type);
        var key = KeyOf(parameter);
        var (from, rest) = key is null ? (Plain, "") : (Keyed, $", {key}");
        if (!ParameterShape.IsOptional(parameter))
        {
            var name = key is null ? "GetRequiredService" : "GetRequiredKeyedService";
            return new($"{from}.{name}<{type}>({services}{rest})", $".Needs<{type}>({key})");
        }

        var find = key is null ? "GetService" : "GetKeyedService";
        var found = $"{from}.{find}<{type}>({services}{rest})";
        var hasSubstitute =
            parameter is { HasExplicitDefaultValue: true, ExplicitDefaultValue: not null };
        return new(
            hasSubstitute ? $"{found} ?? {ParameterShape.DefaultValueOf(parameter)}" : found,
            null
        );
    }

    private static string? KeyOf(Parameter parameter)
    {
        var arguments = parameter.Find(Names.Keyed)?.ConstructorArguments ?? [];
        return arguments.Length == 0 ? null : arguments[0].ToCSharpString();
    }
}
