using System.ComponentModel.DataAnnotations;
using System.Reflection;

namespace Waverless.Runtime.Managed;

/// <summary>Applies the validation attributes of a delegate's parameters.</summary>
internal static class ParameterRules
{
    /// <summary>
    /// Returns a binder that also checks the value. If the parameter has no validation attributes,
    /// returns the same binder.
    /// </summary>
    public static ParameterBinder Apply(FunctionParameter parameter, ParameterBinder read)
    {
        var rules = parameter.Declaration.GetCustomAttributes<ValidationAttribute>().ToArray();
        if (rules.Length == 0)
        {
            return read;
        }

        var name = parameter.Declaration.Name ?? "";
        return context =>
        {
            var value = read(context);
            InputRules.Check(context, value ?? context, name, value, rules);
            return value;
        };
    }
}
