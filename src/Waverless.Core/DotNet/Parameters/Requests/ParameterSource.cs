using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Attribute of ASP.NET Core that determines where the value of a parameter comes from. The
/// attributes are recognized by name, because functions also run in hosts without ASP.NET Core.
/// </summary>
/// <param name="Kind">
/// Name of the attribute without <c>From</c>, such as <c>Header</c> or <c>Body</c>.
/// </param>
/// <param name="Name">Name of the value. Null to use the name of the parameter.</param>
internal sealed record ParameterSource(string Kind, string? Name)
{
    public const string Body = "Body";

    private const string Namespace = "Microsoft.AspNetCore.Mvc";
    private const string Prefix = "From";
    private const string Suffix = "Attribute";

    /// <summary>Returns the source of a parameter. Null if no attribute sets it.</summary>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    public static ParameterSource? Of(ParameterInfo parameter) =>
        Of(parameter.GetCustomAttributes());

    /// <inheritdoc cref="Of(ParameterInfo)"/>
    [RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
    public static ParameterSource? Of(IEnumerable<object> attributes)
    {
        foreach (var attribute in attributes)
        {
            var type = attribute.GetType();
            if (
                type.Namespace == Namespace
                && type.Name.StartsWith(Prefix, StringComparison.Ordinal)
                && type.Name.EndsWith(Suffix, StringComparison.Ordinal)
            )
            {
                var name = type.GetProperty("Name")?.GetValue(attribute) as string;
                return new ParameterSource(type.Name[Prefix.Length..^Suffix.Length], name);
            }
        }

        return null;
    }
}
