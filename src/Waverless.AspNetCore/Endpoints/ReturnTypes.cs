using System.Reflection;
using Microsoft.AspNetCore.Http;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>Classifies the return types of functions.</summary>
internal static class ReturnTypes
{
    /// <summary>Returns the type of the value that a method or its task returns.</summary>
    public static Type ValueOf(MethodInfo? method) =>
        method?.ReturnType is not { } type || type == typeof(Task) || type == typeof(ValueTask)
            ? typeof(void)
            : ArgumentOf(type, typeof(Task<>)) ?? ArgumentOf(type, typeof(ValueTask<>)) ?? type;

    /// <summary>Returns whether a method can send its response in parts.</summary>
    public static bool MayStream(MethodInfo? method)
    {
        var type = ValueOf(method);
        return typeof(Stream).IsAssignableFrom(type)
            || typeof(IResult).IsAssignableFrom(type)
            || ArgumentOf(type, typeof(IAsyncEnumerable<>)) is not null;
    }

    /// <summary>
    /// Returns the type argument of a generic type. Null if the type has another definition.
    /// </summary>
    public static Type? ArgumentOf(Type? type, Type definition) =>
        type is { IsGenericType: true } && type.GetGenericTypeDefinition() == definition
            ? type.GenericTypeArguments[0]
            : null;
}
