using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>Applies validation attributes to the parameters of functions.</summary>
public static class FunctionContextValidationExtensions
{
    /// <summary>
    /// Validates a value. Errors are collected and reported together, either by
    /// <see cref="ThrowIfInvalid"/> or when an invalid JSON payload is read.
    /// </summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="name">Name of the parameter.</param>
    /// <param name="value">The value.</param>
    /// <param name="rules">
    /// Attributes that the value must satisfy. If there are none, an <see cref="IValidatableObject"/> checks
    /// itself.
    /// </param>
    /// <returns>The value.</returns>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static T Validate<T>(
        this FunctionContext context,
        string name,
        T value,
        params ValidationAttribute[] rules
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(rules);
        if (rules.Length > 0)
        {
            InputRules.Check(context, (object?)value ?? context, name, value, rules);
        }
        else if (value is not null)
        {
            InputRules.CheckObject(context, name, value, rules);
        }

        return value;
    }

    /// <summary>Rejects the call if any value has failed validation.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <exception cref="InvocationRefusedException">
    /// <c>BadPayload</c>: at least one value was not valid.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void ThrowIfInvalid(this FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        InputValidation.ThrowIfInvalid(context);
    }
}
