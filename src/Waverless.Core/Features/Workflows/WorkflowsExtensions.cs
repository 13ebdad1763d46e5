using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Workflows;

/// <summary>
/// Extension methods that start workflows and send events, with data serialized as JSON.
/// </summary>
public static class WorkflowsExtensions
{
    /// <summary>Starts a workflow with JSON as input, and returns its id.</summary>
    /// <typeparam name="T">Type of the input.</typeparam>
    /// <param name="workflows">The workflow service.</param>
    /// <param name="function">Function with the workflow's code, as <c>app/function</c>.</param>
    /// <param name="input">Input of the workflow.</param>
    /// <param name="type">JSON metadata of the input.</param>
    /// <param name="options">Id and delay. Null for a new id and no delay.</param>
    /// <param name="ct">Cancels the operation, unless the commit has already started.</param>
    /// <exception cref="ArgumentException">The address, the id or the delay is invalid.</exception>
    /// <exception cref="KvWriteException">The store rejected the workflow.</exception>
    [OverloadResolutionPriority(-1)]
    public static ValueTask<string> StartAsync<T>(
        this IWorkflows workflows,
        string function,
        T input,
        JsonTypeInfo<T> type,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(workflows);
        return workflows.StartAsync(
            function,
            WriteInput(workflows, function, input, type),
            options,
            ct
        );
    }

    /// <inheritdoc
    /// cref="StartAsync{T}(IWorkflows, string, T, JsonTypeInfo{T}, WorkflowOptions?, CancellationToken)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask<string> StartAsync<T>(
        this IWorkflows workflows,
        string function,
        T input,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    ) => workflows.StartAsync(function, input, WebJson.TypeOf<T>(), options, ct);

    /// <summary>Sends an event with JSON data to a workflow.</summary>
    /// <typeparam name="T">Type of the data.</typeparam>
    /// <param name="workflows">The workflow service.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event.</param>
    /// <param name="type">JSON metadata of the data.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <returns>False if there is no such workflow, or if it has ended.</returns>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="KvWriteException">The store rejected the event.</exception>
    public static ValueTask<bool> RaiseEventAsync<T>(
        this IWorkflows workflows,
        string function,
        string id,
        string name,
        T data,
        JsonTypeInfo<T> type,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(workflows);
        return workflows.RaiseEventAsync(
            function,
            id,
            name,
            JsonCodec.WritePayload(data, type, LossPolicy.RefuseStale).AsMemory(),
            ct
        );
    }

    /// <inheritdoc
    /// cref="RaiseEventAsync{T}(IWorkflows, string, string, string, T, JsonTypeInfo{T}, CancellationToken)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask<bool> RaiseEventAsync<T>(
        this IWorkflows workflows,
        string function,
        string id,
        string name,
        T data,
        CancellationToken ct = default
    ) => workflows.RaiseEventAsync(function, id, name, data, WebJson.TypeOf<T>(), ct);

    /// <summary>Starts a workflow. Returns false if a workflow with the same id exists.</summary>
    /// <typeparam name="T">Type of the input.</typeparam>
    /// <param name="workflows">The node's workflows.</param>
    /// <param name="function">Function with the workflow's code, as <c>app/function</c>.</param>
    /// <param name="input">Input of the workflow.</param>
    /// <param name="options">Id and delay.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask<bool> TryStartAsync<T>(
        this IWorkflows workflows,
        string function,
        T input,
        WorkflowOptions options,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(workflows);
        return workflows.TryStartAsync(
            function,
            WriteInput(workflows, function, input, WebJson.TypeOf<T>()),
            options,
            ct
        );
    }

    /// <summary>Sends an event to a workflow, and starts the workflow unless it is running.</summary>
    /// <inheritdoc cref="IWorkflows.StartOrRaiseAsync" path="/remarks"/>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TData">Type of the data.</typeparam>
    /// <param name="workflows">The workflow service.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="input">Input of a new run, at most 8 MiB. An open run keeps its input.</param>
    /// <param name="inputType">JSON metadata of the input.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event, at most 1 MiB.</param>
    /// <param name="dataType">JSON metadata of the data.</param>
    /// <param name="options">Partition key and fairness key. Null for the defaults.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    public static ValueTask StartOrRaiseAsync<TIn, TData>(
        this IWorkflows workflows,
        string function,
        string id,
        TIn input,
        JsonTypeInfo<TIn> inputType,
        string name,
        TData data,
        JsonTypeInfo<TData> dataType,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(workflows);
        StartingEvents.DemandData(data);
        var losses = LossPolicy.RefuseStale;
        return workflows.StartOrRaiseAsync(
            function,
            id,
            WriteInput(workflows, function, input, inputType),
            name,
            JsonCodec.WritePayload(data, dataType, losses).AsMemory(),
            options,
            ct
        );
    }

    /// <summary>Sends an event to a workflow, and starts the workflow unless it is running.</summary>
    /// <inheritdoc cref="IWorkflows.StartOrRaiseAsync" path="/remarks"/>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TData">Type of the data.</typeparam>
    /// <param name="workflows">The workflow service.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="input">Input of a new run, at most 8 MiB. An open run keeps its input.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event, at most 1 MiB.</param>
    /// <param name="options">Partition key and fairness key. Null for the defaults.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask StartOrRaiseAsync<TIn, TData>(
        this IWorkflows workflows,
        string function,
        string id,
        TIn input,
        string name,
        TData data,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    ) =>
        // Other methods take bytes as JSON, but the serializer would write them as Base64.
        input is byte[] or ReadOnlyMemory<byte>
        || data is byte[] or ReadOnlyMemory<byte>
            ? throw new ArgumentException(
                "Pass both the input and the data as JSON bytes, or neither."
            )
            : workflows.StartOrRaiseAsync(
                function,
                id,
                input,
                WebJson.TypeOf<TIn>(),
                name,
                data,
                WebJson.TypeOf<TData>(),
                options,
                ct
            );

    private static ReadOnlyMemory<byte> WriteInput<T>(
        IWorkflows workflows,
        string function,
        T input,
        JsonTypeInfo<T> type
    )
    {
        var json = JsonCodec.WritePayload(input, type, LossPolicy.RefuseStale);
        PayloadReceiver
            .Of((workflows as IHasCatalog)?.Catalog, function)
            .DemandMatch(new(input, type), json);
        return json;
    }
}
