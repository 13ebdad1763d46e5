using System.ComponentModel;
using System.Text;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>
/// Extension methods that create the response of a function. If
/// <see cref="FunctionContext.ContentType"/> is null, the methods use a default media type, such as
/// <c>text/plain</c> for text.
/// </summary>
public static class FunctionContextAnswerExtensions
{
    private const string Text = "text/plain; charset=utf-8";
    private const string Binary = "application/octet-stream";

    /// <summary>Creates a text response in UTF-8. Default media type: <c>text/plain</c>.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="text">Text of the response. Null for a response without a body.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static InvocationResult AnswerText(this FunctionContext context, string? text)
    {
        ArgumentNullException.ThrowIfNull(context);
        return text is null
            ? InvocationResult.Completed(default, TypeOfNull(context))
            : InvocationResult.Completed(Encoding.UTF8.GetBytes(text), context.ContentType ?? Text);
    }

    /// <summary>
    /// Creates a binary response. Default media type: <c>application/octet-stream</c>.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="bytes">
    /// Bytes of the response. They are not copied. Null for a response without a body.
    /// </param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static InvocationResult AnswerBytes(this FunctionContext context, byte[]? bytes)
    {
        ArgumentNullException.ThrowIfNull(context);
        return bytes is null
            ? InvocationResult.Completed(default, TypeOfNull(context))
            : InvocationResult.Completed(bytes, context.ContentType ?? Binary);
    }

    /// <summary>
    /// Creates a binary response. Default media type: <c>application/octet-stream</c>.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="bytes">Bytes of the response. They are not copied.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static InvocationResult AnswerBytes(
        this FunctionContext context,
        ReadOnlyMemory<byte> bytes
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        return InvocationResult.Completed(bytes, context.ContentType ?? Binary);
    }

    /// <summary>Creates a JSON response. Default media type: <c>application/json</c>.</summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="value">Value to serialize.</param>
    /// <param name="type">JSON metadata of the type.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static InvocationResult AnswerJson<T>(
        this FunctionContext context,
        T value,
        JsonTypeInfo<T> type
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        type = WebPayload.Resolve(context, type);
        var subtype = typeof(T).IsValueType ? null : WebPayload.SubtypeOf(context, value, type);
        var result = InvocationResult.Completed(
            LateBody.WriteJson(context, value, subtype ?? type),
            context.ContentType ?? context.JsonMediaType
        );
        return context.Protect(result, value, subtype ?? type);
    }

    /// <summary>
    /// Creates a response from an invocation result. If the result has no media type, the response
    /// uses the context's media type.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="result">
    /// The result. If the result is a failure, the function's writes are not committed.
    /// </param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static InvocationResult Answer(this FunctionContext context, InvocationResult result)
    {
        ArgumentNullException.ThrowIfNull(context);
        return result.ContentType is null && context.ContentType is { } type
            ? result with
            {
                ContentType = type,
            }
            : result;
    }

    /// <summary>Returns a response with a status and headers.</summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="response">The response.</param>
    /// <param name="json">
    /// JSON context that contains the type of the response's value. Null if there is no value.
    /// </param>
    /// <exception cref="InvalidOperationException">
    /// The JSON context does not contain the type.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static InvocationResult Answer(
        this FunctionContext context,
        FunctionResponse response,
        JsonSerializerContext? json
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(response);
        return response.ToResult(
            context,
            type =>
                json?.GetTypeInfo(type)
                ?? throw new InvalidOperationException(
                    $"The response of '{context.Address}' contains the type {TypeText.Of(type)}; "
                        + $"expected [JsonSerializable(typeof({TypeText.Of(type)}))] on the JSON "
                        + "context of the function's class."
                )
        );
    }

    /// <summary>
    /// Runs an <c>IResult</c> of ASP.NET Core and returns its status, headers and body.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="result">The result.</param>
    /// <exception cref="InvalidOperationException">
    /// The host does not use ASP.NET Core, or has not called <c>MapWaverless</c>.
    /// </exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<InvocationResult> AnswerResultAsync(
        this FunctionContext context,
        object result
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(result);
        return context.HostResults.Framework is { } framework
            ? RunAsync(context, framework, result)
            : throw new InvalidOperationException(
                $"'{context.Address}' returned an IResult, but the host has not called "
                    + $"MapWaverless(); expected a {nameof(FunctionResponse)}. "
                    + "A worker without endpoints needs only the package Waverless.AspNetCore."
            );
    }

    // A caller in .NET distinguishes null from an empty value by the missing media type.
    private static string? TypeOfNull(FunctionContext context) =>
        WebPayload.IsRequest(context) ? context.ContentType : null;

    private static async ValueTask<InvocationResult> RunAsync(
        FunctionContext context,
        IWebFramework framework,
        object result
    )
    {
        var response = await framework.RunAsync(context, result);
        var (value, isJson) = framework.ContentOf(result);
        if (value is null)
        {
            return response;
        }

        var type = isJson ? SensitiveContract.Find(context.HostJson, value.GetType()) : null;
        return context.Protect(response, SensitiveContract.OfResponse(value, type));
    }
}
