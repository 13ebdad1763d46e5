using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Rejects an invocation whose input is not valid.</summary>
internal static class InputValidation
{
    /// <summary>Checks a payload.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is not valid, or an earlier check found an invalid parameter of the function.
    /// </exception>
    public static void CheckJson(FunctionContext context, object? payload, JsonTypeInfo type)
    {
        if (payload is not null && JsonRules.ExistFor(type))
        {
            JsonRules.Check(context, payload, type);
            ThrowIfInvalid(context);
        }
    }

    /// <exception cref="InvocationRefusedException">A value was not valid.</exception>
    public static void ThrowIfInvalid(FunctionContext context)
    {
        if (!context.IsInvalid)
        {
            return;
        }

        var fields = context.FieldErrors.Take(InputRules.FieldsMax).ToList();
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
