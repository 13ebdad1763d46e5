using System.ComponentModel.DataAnnotations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Applies validation attributes to the input of a function. The errors are collected in the context,
/// so that the caller gets all of them at once. The guest library of C# scripts includes this file too.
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
        IInputErrors context,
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
        validation.InitializeServiceProvider(type => context.Services?.GetService(type));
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
        IInputErrors context,
        string path,
        object value,
        ValidationAttribute[] rules
    )
    {
        if ((rules.Length == 0 && value is not IValidatableObject) || context.FieldErrors.Count > 0)
        {
            return;
        }

        var validation = new ValidationContext(value, value.GetType().Name, null, null);
        validation.InitializeServiceProvider(type => context.Services?.GetService(type));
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
}

/// <summary>Collects the errors in the input of one invocation.</summary>
internal interface IInputErrors
{
    /// <summary>Fields that are not valid, with the reasons.</summary>
    List<KeyValuePair<string, string>> FieldErrors { get; }

    /// <summary>Services for validation attributes. Null if there are none.</summary>
    IServiceProvider? Services { get; }
}
