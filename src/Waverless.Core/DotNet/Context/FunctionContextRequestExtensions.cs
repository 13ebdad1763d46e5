using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>
/// Reads query parameters, route values and headers of the HTTP request that started an invocation.
/// Names are case-insensitive, and values are parsed with the invariant culture.
/// </summary>
/// <remarks>
/// A function can read the query parameters and headers that are bound to its method parameters. To
/// read others, it must declare <see cref="FunctionBuilder.ReadsQuery"/> or
/// <see cref="FunctionBuilder.ReadsHeader"/>.
/// </remarks>
public static class FunctionContextRequestExtensions
{
    /// <summary>Returns a value of the request.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="part">Part of the request that contains the value.</param>
    /// <param name="name">Name of the value.</param>
    /// <exception cref="InvocationRefusedException">
    /// <c>BadPayload</c>: the value is missing or cannot be parsed.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static T GetRequestValue<T>(this FunctionContext context, RequestPart part, string name)
        where T : IParsable<T> =>
        context.TryGetRequestValue<T>(part, name, out var value)
            ? value
            : throw RequestValue.Missing(context, part, name, typeof(T));

    /// <summary>Returns a value of the request, if it is present.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="part">Part of the request that contains the value.</param>
    /// <param name="name">Name of the value.</param>
    /// <param name="value">The value, if it is present.</param>
    /// <returns>False if the request does not contain the value.</returns>
    /// <exception cref="InvocationRefusedException">
    /// <c>BadPayload</c>: the value cannot be parsed.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static bool TryGetRequestValue<T>(
        this FunctionContext context,
        RequestPart part,
        string name,
        [MaybeNullWhen(false)] out T value
    )
        where T : IParsable<T> =>
        RequestValue.TryRead(context, part, name, QueryValue.TryParse, out value);
}
