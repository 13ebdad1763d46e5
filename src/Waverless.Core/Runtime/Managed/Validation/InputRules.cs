using System.ComponentModel.DataAnnotations;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Applies validation attributes to the input of a function. The errors are collected in the context,
/// so that the caller gets all of them at once.
/// </summary>
internal static class InputRules
{
    /// <summary>Maximum number of invalid fields in an error.</summary>
    public const int FieldsMax = 100;

    /// <summary>Checks a value and records the reasons why it is not valid.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="owner">Object that contains the value.</param>
    /// <param name="name">Name under which errors in the value are reported to the caller.</param>
    /// <param name="value">The value.</param>
    /// <param name="rules">Attributes that the value must satisfy.</param>
    public static void Check(
        FunctionContext context,
        object owner,
        string name,
        object? value,
        IEnumerable<ValidationAttribute> rules
    )
    {
        var validation = new ValidationContext(owner, name, null, null) { MemberName = name };
        validation.InitializeServiceProvider(type => context.Services.GetService(type));
        foreach (var rule in rules)
        {
            if (rule.GetValidationResult(value, validation) is { } wrong)
            {
                context.FieldErrors.Add(
                    KeyValuePair.Create(name, wrong.ErrorMessage ?? "is not valid")
                );
            }
        }
    }

    /// <exception cref="InvocationRefusedException">A value was not valid.</exception>
    public static void ThrowIfInvalid(FunctionContext context)
    {
        if (!context.IsInvalid)
        {
            return;
        }

        var fields = context.FieldErrors.Take(FieldsMax).ToList();
        var reasons = string.Join(" ", fields.Select(field => $"{field.Key}: {field.Value}"));
        throw new InvocationRefusedException(
            InvocationStatus.BadPayload,
            $"The input of '{context.Address}' is not valid. {reasons}"
        )
        {
            Invalid = new InvalidFields([.. fields]),
        };
    }
}
