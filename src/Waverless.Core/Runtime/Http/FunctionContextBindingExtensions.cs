using System.ComponentModel;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>Reads the arguments of functions from HTTP requests. For generated code.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FunctionContextBindingExtensions
{
    /// <summary>
    /// Returns whether a simple parameter that is missing from the query string receives the payload.
    /// </summary>
    /// <typeparam name="T">Type of the parameter.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    public static bool IsPayloadArgument<T>(this FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return !context.IsStrict && (typeof(T) == typeof(string) || !WebPayload.IsAbsent(context));
    }

    /// <summary>
    /// Returns whether an array of simple values is read from the query string, and not from the payload.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="name">Name of the parameter.</param>
    /// <param name="isOptional">Whether the parameter is nullable or has a default value.</param>
    public static bool IsQueryArray(this FunctionContext context, string name, bool isOptional)
    {
        ArgumentNullException.ThrowIfNull(context);
        var isInQuery = WebPayload.QueryValueOf(context, name) is not null;
        var hasBody = context.Call.Request?.HttpMethod is "POST" or "PUT" or "PATCH";
        return WebPayload.IsAbsent(context)
            && (context.IsStrict ? !hasBody : isInQuery || !(hasBody || isOptional));
    }

    /// <summary>Returns all values of the request that have a name. Empty if there are none.</summary>
    /// <typeparam name="T">Type of the values.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="part">Part of the request that contains the values.</param>
    /// <param name="name">Name of the values.</param>
    /// <exception cref="InvocationRefusedException"><c>BadPayload</c>: a value cannot be parsed.</exception>
    public static T[] GetRequestValues<T>(
        this FunctionContext context,
        RequestPart part,
        string name
    )
        where T : IParsable<T> => RequestValue.ReadAll<T>(context, part, name, QueryValue.TryParse);

    /// <inheritdoc cref="GetRequestValues"/>
    public static T[] GetRequestEnums<T>(
        this FunctionContext context,
        RequestPart part,
        string name
    )
        where T : struct, Enum =>
        RequestValue.ReadAll<T>(context, part, name, QueryValue.TryParseEnum);

    /// <summary>
    /// Returns an <c>IFormFile</c>, an <c>IFormFileCollection</c>, the <c>IFormCollection</c>, or an object
    /// that ASP.NET Core fills from the fields of the form.
    /// </summary>
    /// <typeparam name="T">Type of the parameter.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="name">Name of the parameter.</param>
    /// <param name="isOptional">Whether a missing file results in null.</param>
    /// <exception cref="InvocationRefusedException">
    /// <c>BadPayload</c>: the value is missing or is not valid.
    /// </exception>
    public static T GetFormArgument<T>(this FunctionContext context, string name, bool isOptional)
    {
        ArgumentNullException.ThrowIfNull(context);
        var framework =
            context.HostResults.Framework
            ?? throw new InvalidOperationException(
                $"'{context.Address}' reads a form, but the host has not called MapWaverless()."
            );
        var value = framework.ReadForm<T>(context, name);
        return value is not null || isOptional
            ? value!
            : throw RequestValue.Missing(context, RequestPart.Form, name, typeof(T));
    }
}
