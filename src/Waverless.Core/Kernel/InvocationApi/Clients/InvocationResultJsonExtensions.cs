using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Serialization;

namespace Waverless.Invocations;

/// <summary>Reads the results of calls, jobs and workflows.</summary>
public static class InvocationResultJsonExtensions
{
    /// <summary>
    /// Returns the value in a result, including its fields and get-only properties. Text can be read as a
    /// string. Returns the type's default value if the result has no body.
    /// </summary>
    /// <typeparam name="T">Type of the value.</typeparam>
    /// <param name="result">A completed result.</param>
    /// <param name="type">JSON metadata of the type.</param>
    /// <exception cref="InvocationRefusedException">The result is a failure.</exception>
    /// <exception cref="JsonException">The body is not valid JSON for the type.</exception>
    public static T? ReadJson<T>(this InvocationResult result, JsonTypeInfo<T> type) =>
        result.IsCompleted
            ? result.ReadBody((JsonTypeInfo<T>?)result.Head?.Contracts?.Invoke(type) ?? type)
            : throw new InvocationRefusedException(
                result.Status,
                $"The result has no value, because the function ended with {result.Status}: {result.Error}"
            )
            {
                Throttle = result.Throttle,
                Code = result.Code,
            };

    /// <inheritdoc cref="ReadJson{T}(InvocationResult, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static T? ReadJson<T>(this InvocationResult result) =>
        result.ReadJson(WebJson.TypeOf<T>());

    /// <exception cref="JsonException">The body is not valid for the type.</exception>
    internal static T? ReadBody<T>(this in InvocationResult result, JsonTypeInfo<T> type) =>
        result.IsFromTypedScript
            ? ScriptValues.ReadResult(result.Body.Span, result.ContentType, type)
            : WebJson.Read(result.Body.Span, result.ContentType, type);
}
