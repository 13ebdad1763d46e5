using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Waverless.AspNetCore.Functions;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Stops the host if a parameter can never receive its value.</summary>
internal static class BindingRules
{
    /// <exception cref="InvalidOperationException">A parameter cannot be bound.</exception>
    public static void Check(OwnRoute route)
    {
        foreach (var field in route.Declared.Parameters.Where(one => one.Part == RequestPart.Form))
        {
            if (route.Declared.HasOnlyGet)
            {
                throw route.Invalid(
                    $"reads '{field.Name}' from a form, but GET requests have no body. Use POST."
                );
            }

            if (!RuntimeFeature.IsDynamicCodeSupported && WebFramework.IsModel(field.Type))
            {
                throw route.Invalid(
                    $"binds the object '{field.Name}' to a form, which a native host cannot do. Use a "
                        + "parameter for each field, or [AsParameters]."
                );
            }
        }

        if (route is not { IsStrict: true, Body: { IsJson: true, Type: { IsArray: false } type } })
        {
            return;
        }

        if (route.Declared.HasOnlyGet)
        {
            throw route.Invalid(
                $"reads {type.Name} from the body, but GET requests have no body. Mark the parameter "
                    + "[AsParameters], or use POST."
            );
        }

        if (HasCustomBinding(type))
        {
            throw route.Invalid(
                $"has a parameter of the type {type.Name} with a BindAsync method, which functions do not "
                    + "call. Use [AsParameters], or implement IParsable."
            );
        }
    }

    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "Only improves an error message."
    )]
    private static bool HasCustomBinding(Type type) =>
        type.GetMethods(BindingFlags.Public | BindingFlags.Static)
            .Any(one => one.Name == "BindAsync");
}
