using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Mvc;
using Waverless.AspNetCore.Functions;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Stops the host if a parameter can never receive its value.</summary>
internal static class BindingRules
{
    /// <exception cref="InvalidOperationException">A parameter cannot be bound.</exception>
    public static void Check(OwnRoute route)
    {
        if (route.Splits && FindBesideBody(route) is { } value)
        {
            throw route.Invalid(
                $"splits its input, so its parts cannot get '{value.Name}' from the request. Remove the "
                    + "parameter, or pass it in the query."
            );
        }

        foreach (var field in route.Declared.Parameters.Where(one => one.Part == RequestPart.Form))
        {
            if (route.Declared.HasOnlyGet)
            {
                throw route.Invalid(
                    $"reads '{field.Name}' from a form, but GET requests have no body. Use POST."
                );
            }

            if (!RuntimeFeature.IsDynamicCodeSupported && FormModels.IsModel(field.Type))
            {
                throw route.Invalid(
                    $"binds the object '{field.Name}' to a form, which a native host cannot do. Use a "
                        + "parameter for each field, or [AsParameters]."
                );
            }
        }

        if (route.Body is not { IsJson: true, Type: { IsArray: false } type })
        {
            return;
        }

        // The caller could otherwise choose a value that BindAsync takes from the signed-in user.
        if (HasCustomBinding(Nullable.GetUnderlyingType(type) ?? type) && !IsMarkedAsBody(route))
        {
            throw route.Invalid(
                $"has a parameter of the type {type.Name} with a BindAsync method, which functions do not "
                    + "call. Use [AsParameters] or TryParse, or mark the parameter [FromBody] to read JSON."
            );
        }

        if (route.Declared.HasOnlyGet)
        {
            throw route.Invalid(
                $"reads {type.Name} from the body, but GET requests have no body. Mark the parameter "
                    + "[AsParameters], or use POST."
            );
        }
    }

    private static EndpointParameter? FindBesideBody(OwnRoute route) =>
        route.Declared.Parameters.LastOrDefault(one => one.Part is not (null or RequestPart.Query));

    private static bool IsMarkedAsBody(OwnRoute route) =>
        route.Declared.Method?.GetParameters().Any(one => one.IsDefined(typeof(FromBodyAttribute)))
        == true;

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "A method that was trimmed is not used by the host."
    )]
    private static bool HasCustomBinding(Type type) =>
        type.GetMethods(
                BindingFlags.Public
                    | BindingFlags.NonPublic
                    | BindingFlags.Static
                    | BindingFlags.FlattenHierarchy
            )
            .Any(one => one.Name.Split('.')[^1] == "BindAsync");
}
