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
        var validation = new ValidationContext(owner, name.Length > 0 ? name : "input", null, null)
        {
            MemberName = name,
        };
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

    /// <summary>
    /// Checks an object as a whole, with the attributes of its type and its
    /// <see cref="IValidatableObject.Validate"/> method. Does nothing if an error is already known, so
    /// that these checks can rely on valid members.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="path">Name under which errors are reported. Empty for the whole input.</param>
    /// <param name="value">The object.</param>
    /// <param name="rules">Attributes of the object's type.</param>
    public static void CheckObject(
        FunctionContext context,
        string path,
        object value,
        ValidationAttribute[] rules
    )
    {
        if (context.IsInvalid || (rules.Length == 0 && value is not IValidatableObject))
        {
            return;
        }

        var validation = new ValidationContext(value, value.GetType().Name, null, null);
        validation.InitializeServiceProvider(type => context.Services.GetService(type));
        var results = rules
            .Select(rule => rule.GetValidationResult(value, validation))
            .Concat((value as IValidatableObject)?.Validate(validation) ?? []);
        foreach (var wrong in results.OfType<ValidationResult>().Take(FieldsMax))
        {
            foreach (var member in wrong.MemberNames.DefaultIfEmpty(""))
            {
                var name =
                    path.Length > 0 && member.Length > 0 ? $"{path}.{member}" : path + member;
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
