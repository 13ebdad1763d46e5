using System.Reflection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using static Waverless.Runtime.Managed.GenericTypes;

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
    public static bool MayStream(MethodInfo? method) =>
        Streams(method) || typeof(IResult).IsAssignableFrom(ValueOf(method));

    /// <summary>Returns whether a method always sends its response in parts.</summary>
    public static bool Streams(MethodInfo? method)
    {
        var type = ValueOf(method);
        return typeof(Stream).IsAssignableFrom(type)
            || ArgumentOf(type, typeof(IAsyncEnumerable<>)) is not null
            || ArgumentOf(type, typeof(ServerSentEventsResult<>)) is not null;
    }
}
