using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Waverless.Runtime.Managed;

namespace Waverless.Scripts.Engine;

/// <summary>Applies the validation attributes of a function's input, as the host's functions do.</summary>
internal sealed class InputValidator(ParameterInfo parameter) : IInputErrors
{
    private ValidationAttribute[]? _rules;
    private JsonTypeInfo? _contract;

    public List<KeyValuePair<string, string>> FieldErrors { get; } = [];

    public IServiceProvider? Services => null;

    /// <summary>Returns whether an assembly can have validation attributes. Runs none of its code.</summary>
    public static bool IsUsedBy(Assembly assembly) =>
        Array.Exists(
            assembly.GetReferencedAssemblies(),
            one =>
                one.Name
                    is "System.ComponentModel.Annotations"
                        or "System.ComponentModel.DataAnnotations"
        );

    /// <summary>Creates the attributes, whose constructors can be code of the script.</summary>
    public void Prepare()
    {
        if (_rules is null)
        {
            var contract = ScriptJson.CodecOf(parameter.ParameterType).Contract;
            _contract = JsonRules.ExistFor(contract) ? contract : null;
            _rules = [.. parameter.GetCustomAttributes<ValidationAttribute>()];
        }
    }

    /// <summary>Returns the reasons why the input is not valid. Null if it is valid.</summary>
    public string? Check(object? input)
    {
        Prepare();
        InputRules.Check(this, input ?? this, parameter.Name ?? "", input, _rules!);
        if (input is not null && _contract is not null)
        {
            JsonRules.Check(this, input, _contract);
        }

        if (FieldErrors is [])
        {
            return null;
        }

        var reasons = FieldErrors
            .Take(InputRules.FieldsMax)
            .Select(error => error.Key is "" ? error.Value : $"{error.Key}: {error.Value}");
        return $"The input is not valid. {string.Join(' ', reasons)}";
    }
}
