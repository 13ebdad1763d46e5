using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Waverless.Binary;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <content>Overloads that serialize JSON with reflection.</content>
public sealed partial class WorkflowContext
{
    /// <inheritdoc
    /// cref="Step{T}(string, Func{CancellationToken, Task{T}}, JsonTypeInfo{T}, StepOptions?)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public Task<T> Step<T>(
        string name,
        Func<CancellationToken, Task<T>> run,
        StepOptions? options = null
    ) => Step(name, run, WebJson.TypeOf<T>(), options);

    /// <inheritdoc
    /// cref="Step{T}(string, Func{CancellationToken, Task{T}}, JsonTypeInfo{T}, StepOptions?)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public Task<T> Step<T>(string name, Func<Task<T>> run, StepOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(run);
        return Step(name, _ => run(), WebJson.TypeOf<T>(), options);
    }

    /// <inheritdoc cref="Call(string, ReadOnlyMemory{byte})"/>
    /// <param name="function">Address of the function, or only its name if it is in the same app.</param>
    /// <param name="input">Input of the function. It is serialized by its runtime type.</param>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public Task<InvocationResult> Call(string function, object? input) =>
        Call(function, Serializer.Write(input), isJson: true);

    /// <summary>Calls a function with JSON as input and output.</summary>
    /// <typeparam name="TOut">Type of the response.</typeparam>
    /// <param name="function">Address of the function, or only its name if it is in the same app.</param>
    /// <param name="input">Input of the function. It is serialized by its runtime type.</param>
    /// <returns>
    /// The deserialized response, or the type's default value if the response has no body.
    /// </returns>
    /// <inheritdoc cref="Call(string, ReadOnlyMemory{byte})" path="/exception"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public async Task<TOut?> Call<TOut>(string function, object? input)
    {
        var json = Serializer;
        var result = await ContinueInline(Call(function, json.Write(input), isJson: true));
        return json.ReadResponse(result, WebJson.TypeOf<TOut>());
    }

    /// <summary>Waits for an event with JSON data.</summary>
    /// <typeparam name="T">Type of the data.</typeparam>
    /// <param name="name">Name of the event.</param>
    /// <param name="timeout">Maximum time to wait. Null for no limit.</param>
    /// <returns>Data of the event. The default value of the type after the timeout.</returns>
    /// <exception cref="OperationCanceledException">The workflow was cancelled.</exception>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public Task<T?> WaitForEvent<T>(string name, TimeSpan? timeout = null) =>
        WaitForEvent(name, WebJson.TypeOf<T>(), timeout);

    /// <inheritdoc
    /// cref="ContinueAsNew{T}(T, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public void ContinueAsNew<T>(T input) => ContinueAsNew(input, WebJson.TypeOf<T>());

    /// <inheritdoc cref="TryWaitForEvent{T}(string, JsonTypeInfo{T}, TimeSpan?, CancellationToken)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public Task<(bool HasArrived, T? Value)> TryWaitForEvent<T>(
        string name,
        TimeSpan? timeout = null,
        CancellationToken ct = default
    ) => TryWaitForEvent(name, WebJson.TypeOf<T>(), timeout, ct);

    /// <inheritdoc cref="StartDetached{T}(string, T, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public string StartDetached<T>(string function, T input) =>
        StartDetached(function, input, WebJson.TypeOf<T>());
}
