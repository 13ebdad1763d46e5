using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Primitives;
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
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static bool IsPayloadArgument<T>(this FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return (!WebPayload.IsRequest(context) || EarlierRequests.HasArgumentInBody(context))
            && (typeof(T) == typeof(string) || !WebPayload.IsAbsent(context));
    }

    /// <summary>
    /// Returns whether an array of simple values is read from the query string, and not from the payload.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static bool IsQueryArray(this FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return WebPayload.IsAbsent(context)
            && context.Call.Request?.HttpMethod is not ("POST" or "PUT" or "PATCH");
    }

    /// <summary>Returns a value of the request.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="part">Part of the request that contains the value.</param>
    /// <param name="name">Name of the value.</param>
    /// <param name="parser">Converts the text of the value.</param>
    /// <exception cref="InvocationRefusedException">
    /// <c>BadPayload</c>: the value is missing or cannot be parsed.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static T GetArgument<T>(
        this FunctionContext context,
        RequestPart part,
        string name,
        QueryParser<T> parser
    ) =>
        RequestValue.TryRead(context, part, name, parser, out var value)
            ? value
            : throw RequestValue.Missing(context, part, name, typeof(T));

    /// <summary>Reads a value of the request. Returns false if the value is missing.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="part">Part of the request that contains the value.</param>
    /// <param name="name">Name of the value.</param>
    /// <param name="parser">Converts the text of the value.</param>
    /// <param name="value">The value, if it is present.</param>
    /// <exception cref="InvocationRefusedException"><c>BadPayload</c>: the value is not valid.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static bool TryGetArgument<T>(
        this FunctionContext context,
        RequestPart part,
        string name,
        QueryParser<T> parser,
        [MaybeNullWhen(false)] out T value
    ) => RequestValue.TryRead(context, part, name, parser, out value);

    /// <summary>Returns all values of the request that have a name. Empty if there are none.</summary>
    /// <inheritdoc cref="GetArgument"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static T[] GetArguments<T>(
        this FunctionContext context,
        RequestPart part,
        string name,
        QueryParser<T> parser
    ) => RequestValue.ReadAll(context, part, name, parser);

    /// <summary>Returns all values of the request that have a name.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="part">Part of the request that contains the values.</param>
    /// <param name="name">Name of the values.</param>
    /// <param name="isOptional">Whether the result is null if there are no values.</param>
    /// <exception cref="InvocationRefusedException"><c>BadPayload</c>: there are no values.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static StringValues? GetStrings(
        this FunctionContext context,
        RequestPart part,
        string name,
        bool isOptional
    ) =>
        part == RequestPart.Header && context.TryGetRequestValue<string>(part, name, out var line)
            ? new StringValues(line)
        : RequestValue.ReadAll(context, part, name, ValueParser<string>()) is { Length: > 0 } texts
            ? texts
        : isOptional ? default(StringValues?)
        : throw RequestValue.Missing(context, part, name, typeof(string));

    /// <summary>Returns the parser for a type that implements <see cref="IParsable{T}"/>.</summary>
    /// <typeparam name="T">The type.</typeparam>
    public static QueryParser<T> ValueParser<T>()
        where T : IParsable<T> => QueryValue.TryParse;

    /// <summary>Returns the parser for an enum.</summary>
    /// <typeparam name="T">The enum.</typeparam>
    public static QueryParser<T> EnumParser<T>()
        where T : struct, Enum => QueryValue.TryParseEnum;

    /// <summary>Returns a parser that converts an empty string to null.</summary>
    /// <typeparam name="T">Type of the other values.</typeparam>
    /// <param name="parser">Parses the other values.</param>
    public static QueryParser<T?> NullableParser<T>(QueryParser<T> parser)
        where T : struct =>
        (string text, out T? value) =>
        {
            value = text.Length > 0 && parser(text, out var present) ? present : null;
            return text.Length == 0 || value is not null;
        };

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
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static T GetFormArgument<T>(this FunctionContext context, string name, bool isOptional)
    {
        ArgumentNullException.ThrowIfNull(context);
        var framework =
            context.HostResults.Framework
            ?? throw new InvalidOperationException(
                $"'{context.Address}' reads a form, but the host has not called MapWaverless(). "
                    + "A worker without endpoints needs only the package Waverless.AspNetCore."
            );
        var value = framework.ReadForm<T>(context, name);
        return value is not null || isOptional
            ? value!
            : throw RequestValue.Missing(context, RequestPart.Form, name, typeof(T));
    }
}
