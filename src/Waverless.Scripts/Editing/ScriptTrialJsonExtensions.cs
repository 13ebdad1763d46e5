using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;
using Waverless.Scripts.Editing;
using Waverless.Serialization;

namespace Waverless.Scripts;

/// <summary>Tries drafts with the same values as typed calls.</summary>
public static class ScriptTrialJsonExtensions
{
    /// <summary>Like <see cref="IScripts.TryAsync"/>, but serializes the input as a call does.</summary>
    /// <typeparam name="T">Type of the input.</typeparam>
    /// <param name="scripts">The node's service.</param>
    /// <param name="app">Name of the app, which need not exist.</param>
    /// <param name="draft">The script. Its errors are results, not exceptions.</param>
    /// <param name="functionName">Name of the function.</param>
    /// <param name="input">The function's input.</param>
    /// <param name="type">JSON metadata of the input.</param>
    /// <param name="partitionKey">Partition key of the call. Null for none.</param>
    /// <param name="ct">Cancels the run.</param>
    /// <exception cref="NotSupportedException">The service is not the node's own.</exception>
    public static Task<ScriptTrial> TryJsonAsync<T>(
        this IScripts scripts,
        string app,
        Script draft,
        string functionName,
        T input,
        JsonTypeInfo<T> type,
        string? partitionKey = null,
        CancellationToken ct = default
    )
    {
        var json = Encoding.UTF8.GetString(
            JsonCodec.WritePayload(input, type, LossPolicy.RefuseStale)
        );
        return Own(scripts)
            .RunAsync(app, draft, functionName, json, new(input, type), partitionKey, ct);
    }

    /// <inheritdoc cref="TryJsonAsync{T}"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static Task<ScriptTrial> TryJsonAsync(
        this IScripts scripts,
        string app,
        Script draft,
        string functionName,
        object? input,
        string? partitionKey = null,
        CancellationToken ct = default
    )
    {
        var json = Encoding.UTF8.GetString(WebJson.Write(input, LossPolicy.RefuseStale));
        var type = WebJson.TypeOf(input);
        return Own(scripts)
            .RunAsync(app, draft, functionName, json, new(input, type), partitionKey, ct);
    }

    /// <summary>Deserializes the output as a call does.</summary>
    /// <typeparam name="T">Type of the output.</typeparam>
    /// <param name="trial">The trial.</param>
    /// <param name="type">JSON metadata of the output.</param>
    /// <exception cref="InvocationRefusedException">The trial has failed.</exception>
    /// <exception cref="System.Text.Json.JsonException">The output is not valid for the type.</exception>
    public static T? ReadJson<T>(this ScriptTrial trial, JsonTypeInfo<T> type)
    {
        ArgumentNullException.ThrowIfNull(trial);
        return new InvocationResult
        {
            Status = trial.Status,
            Error = trial.Error,
            Body = Encoding.UTF8.GetBytes(trial.Output ?? ""),
            IsFromTypedScript = trial.IsTyped,
        }.ReadJson(type);
    }

    /// <inheritdoc cref="ReadJson{T}(ScriptTrial, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static T? ReadJson<T>(this ScriptTrial trial) => trial.ReadJson(WebJson.TypeOf<T>());

    private static NodeScripts Own(IScripts scripts)
    {
        ArgumentNullException.ThrowIfNull(scripts);
        return scripts as NodeScripts
            ?? throw new NotSupportedException(
                $"{scripts.GetType().Name} cannot pass types to a draft. Use the node's own IScripts."
            );
    }
}
