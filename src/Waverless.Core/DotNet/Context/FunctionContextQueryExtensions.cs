using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>
/// Reads parameters from the query string of the HTTP request that started an invocation. Names are
/// case-insensitive, and values are parsed with the invariant culture.
/// </summary>
/// <remarks>
/// For requests with a body, the query string is available only if the function declares
/// <see cref="FunctionBuilder.ReadsQuery"/>.
/// </remarks>
public static class FunctionContextQueryExtensions
{
    /// <summary>Returns a parameter of the query string.</summary>
    /// <typeparam name="T">Type of the parameter.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="name">Name of the parameter.</param>
    /// <exception cref="InvocationRefusedException">
    /// <c>BadPayload</c>: the parameter is missing or cannot be parsed.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static T GetQueryValue<T>(this FunctionContext context, string name)
        where T : IParsable<T> =>
        context.TryGetQueryValue<T>(name, out var value)
            ? value
            : throw RequestValue.Missing(context, RequestPart.Query, name, typeof(T));

    /// <summary>Returns a parameter of the query string, if the parameter is present.</summary>
    /// <typeparam name="T">Type of the parameter.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="name">Name of the parameter.</param>
    /// <param name="value">Value of the parameter, if it is present.</param>
    /// <returns>False if the query string does not contain the parameter.</returns>
    /// <exception cref="InvocationRefusedException">
    /// <c>BadPayload</c>: the parameter cannot be parsed.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static bool TryGetQueryValue<T>(
        this FunctionContext context,
        string name,
        [MaybeNullWhen(false)] out T value
    )
        where T : IParsable<T> =>
        RequestValue.TryRead(context, RequestPart.Query, name, QueryValue.TryParse, out value);
}
