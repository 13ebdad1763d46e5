using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Runtime;
using Waverless.Serialization;

namespace Waverless.Workflows;

/// <summary>
/// Extension methods that let a function start workflows and send events to them. These operations take
/// effect when the function's writes are committed. The function must declare the workflow's function
/// with <c>Sends</c>.
/// </summary>
public static class FunctionContextWorkflowExtensions
{
    /// <summary>Starts a workflow with JSON as input, and returns its id.</summary>
    /// <typeparam name="T">Type of the input.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="input">Input of the workflow.</param>
    /// <param name="type">JSON metadata of the input.</param>
    /// <param name="options">Id and delay. Null for a new id and no delay.</param>
    /// <exception cref="ArgumentException">The address, the id or the delay is invalid.</exception>
    /// <exception cref="InvocationRefusedException">The function may not start the workflow.</exception>
    public static ValueTask<string> StartWorkflowAsync<T>(
        this FunctionContext context,
        string function,
        T input,
        JsonTypeInfo<T> type,
        WorkflowOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var batch = new KvBatch();
        var adding = new WorkflowSender(context.Host, context.Call).AddStartAsync(
            batch,
            function,
            WriteInput(context, function, input, type),
            options,
            () => context.NodeToken
        );
        return StartAsync(context, batch, adding);
    }

    /// <inheritdoc
    /// cref="StartWorkflowAsync{T}(FunctionContext, string, T, JsonTypeInfo{T}, WorkflowOptions?)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask<string> StartWorkflowAsync<T>(
        this FunctionContext context,
        string function,
        T input,
        WorkflowOptions? options = null
    ) => context.StartWorkflowAsync(function, input, WebJson.TypeOf<T>(), options);

    /// <summary>
    /// Sends an event to a workflow. If the workflow is not running, the event becomes a dead letter.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="name">Name of the event.</param>
    /// <exception cref="ArgumentException">The address, the id or the name is invalid.</exception>
    /// <exception cref="InvocationRefusedException">The function may not send the event.</exception>
    public static ValueTask RaiseWorkflowEventAsync(
        this FunctionContext context,
        string function,
        string id,
        string name
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        return CommitAsync(context, WorkflowMessage.Event(function, id, name, default));
    }

    /// <summary>Sends an event with JSON data to a workflow.</summary>
    /// <typeparam name="T">Type of the data.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event.</param>
    /// <param name="type">JSON metadata of the data.</param>
    /// <exception cref="ArgumentException">The address, the id or the name is invalid.</exception>
    /// <exception cref="InvocationRefusedException">The function may not send the event.</exception>
    public static ValueTask RaiseWorkflowEventAsync<T>(
        this FunctionContext context,
        string function,
        string id,
        string name,
        T data,
        JsonTypeInfo<T> type
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var json = JsonCodec.WritePayload(data, type, LossPolicy.RefuseStale);
        return CommitAsync(context, WorkflowMessage.Event(function, id, name, json));
    }

    /// <inheritdoc
    /// cref="RaiseWorkflowEventAsync{T}(FunctionContext, string, string, string, T, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask RaiseWorkflowEventAsync<T>(
        this FunctionContext context,
        string function,
        string id,
        string name,
        T data
    ) => context.RaiseWorkflowEventAsync(function, id, name, data, WebJson.TypeOf<T>());

    /// <summary>Sends an event to a workflow, and starts the workflow unless it is running.</summary>
    /// <inheritdoc cref="IWorkflows.StartOrRaiseAsync" path="/remarks"/>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TData">Type of the data.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="input">Input of a new run, at most 8 MiB. An open run keeps its input.</param>
    /// <param name="inputType">JSON metadata of the input.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event, at most 1 MiB.</param>
    /// <param name="dataType">JSON metadata of the data.</param>
    /// <param name="options">Partition key and fairness key. Null for the defaults.</param>
    public static async ValueTask StartOrRaiseWorkflowAsync<TIn, TData>(
        this FunctionContext context,
        string function,
        string id,
        TIn input,
        JsonTypeInfo<TIn> inputType,
        string name,
        TData data,
        JsonTypeInfo<TData> dataType,
        WorkflowOptions? options = null
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        StartingEvents.DemandData(data);
        var batch = new KvBatch();
        var json = JsonCodec.WritePayload(data, dataType, LossPolicy.RefuseStale);
        batch.Add(
            await new WorkflowSender(context.Host, context.Call).CombineAsync(
                function,
                WriteInput(context, function, input, inputType),
                WorkflowMessage.Event(function, id, name, json),
                options,
                () => context.NodeToken
            )
        );
        await CommitAsync(context, batch);
    }

    /// <summary>Sends an event to a workflow, and starts the workflow unless it is running.</summary>
    /// <inheritdoc cref="IWorkflows.StartOrRaiseAsync" path="/remarks"/>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TData">Type of the data.</typeparam>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="input">Input of a new run, at most 8 MiB. An open run keeps its input.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event, at most 1 MiB.</param>
    /// <param name="options">Partition key and fairness key. Null for the defaults.</param>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static ValueTask StartOrRaiseWorkflowAsync<TIn, TData>(
        this FunctionContext context,
        string function,
        string id,
        TIn input,
        string name,
        TData data,
        WorkflowOptions? options = null
    ) =>
        context.StartOrRaiseWorkflowAsync(
            function,
            id,
            input,
            WebJson.TypeOf<TIn>(),
            name,
            data,
            WebJson.TypeOf<TData>(),
            options
        );

    /// <summary>
    /// Cancels a workflow when the function commits. Has no effect if the workflow is not running.
    /// </summary>
    /// <param name="context">Context of the invocation.</param>
    /// <param name="function">
    /// Function with the workflow's code. The caller must declare it in <c>Sends</c>.
    /// </param>
    /// <param name="id">Id of the workflow.</param>
    /// <exception cref="InvocationRefusedException">The function may not send to the workflow.</exception>
    public static ValueTask CancelWorkflowAsync(
        this FunctionContext context,
        string function,
        string id
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        return CommitAsync(
            context,
            WorkflowMessage.Create(function, id, new(WorkflowInputKind.Cancel), default)
        );
    }

    private static async ValueTask<string> StartAsync(
        FunctionContext context,
        KvBatch batch,
        ValueTask<string> adding
    )
    {
        var id = await adding;
        await CommitAsync(context, batch);
        return id;
    }

    private static async ValueTask CommitAsync(FunctionContext context, Message message)
    {
        var sender = new WorkflowSender(context.Host, context.Call);
        var batch = new KvBatch();
        batch.Add(await sender.AddressAsync(message, () => context.NodeToken));
        await CommitAsync(context, batch);
    }

    private static async ValueTask CommitAsync(FunctionContext context, KvBatch batch)
    {
        var result = await context.CommitAsync(batch);
        if (!result.IsCommitted)
        {
            throw CommitFailures.ToException(
                result,
                $"A message from '{context.Address}' to a workflow could not be sent: "
                    + (result.Reason ?? "the result of the commit is unknown.")
            );
        }
    }

    private static byte[] WriteInput<T>(
        FunctionContext context,
        string function,
        T input,
        JsonTypeInfo<T> type
    )
    {
        var json = JsonCodec.WritePayload(input, type, LossPolicy.RefuseStale);
        PayloadReceiver
            .Of((context.Host as INodeHost)?.Catalog, function, context.Address.App)
            .DemandMatch(new(input, type), json);
        return json;
    }
}
