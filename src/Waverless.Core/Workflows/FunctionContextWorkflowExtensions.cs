using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Waverless.Binary;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Runtime;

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
        var host =
            (context.Host as INodeHost)?.Workflows
            ?? throw new NotSupportedException("This host does not support workflows.");
        var id = options?.Id ?? host.Records.NewKey();
        var json = JsonCodec.WritePayload(input, type);
        var restarts = options?.RestartIfEnded == true;
        var start =
            options?.Delay > TimeSpan.Zero
                ? WorkflowMessage.StartOf(host.Records.Now) with
                {
                    Name = WorkflowMessage.Announced,
                }
            : restarts ? WorkflowMessage.Restart
            : new(WorkflowInputKind.Start);
        return StartAsync(
            context,
            WorkflowMessage.Bind(
                WorkflowMessage.Create(function, id, start, json, options?.Delay ?? default),
                options,
                host.Catalog,
                host.Records,
                context.Call
            ),
            createdMs: start.Step,
            restarts
        );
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
    /// Sends an event to a workflow. Has no effect if there is no such workflow, or if it has ended.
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
        var json = JsonCodec.WritePayload(data, type);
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
        Message message,
        long createdMs,
        bool restarts
    )
    {
        var id = message.Options.OrderingKey!;
        var batch = new KvBatch();
        if (message.Options.Delay > TimeSpan.Zero)
        {
            // The workflow must accept events and cancellations during the delay, and needs a
            // status record to do so. Send an extra message that creates the record immediately.
            var announce = WorkflowMessage.Announce(
                createdMs,
                restarts ? message.Options.Delay : null
            );
            batch.Add(
                message with
                {
                    Payload = restarts ? message.Payload : default,
                    Options = message.Options with { Delay = TimeSpan.Zero },
                    Request = announce.Encode(),
                }
            );
        }

        await CommitAsync(context, message, batch);
        return id;
    }

    /// <summary>
    /// Gives a message the key of its workflow if the sender's key is paused. Otherwise, the message would
    /// hold back a workflow of another key.
    /// </summary>
    private static async ValueTask<Message> WithoutPausedKeyAsync(
        FunctionContext context,
        Message message
    )
    {
        var target = message.Resolve(context.Address.App);
        if (
            (FairnessScope.NamedKey ?? context.FairnessKey) is not { } key
            || context.Host is not INodeHost { Workflows: var host }
            || !host.Rules.IsPaused(target, key)
            || !host.Catalog.Apps.TryGetValue(target.App, out var app)
        )
        {
            return message;
        }

        try
        {
            var location = new WorkflowLocation(
                host.Engine,
                app.Partitions,
                target,
                message.Options.OrderingKey!
            );
            await location.ReadAsync(context.CancellationToken);
            return location.Status is { } workflow
                ? WorkflowMessage.InFlowOf(workflow, message)
                : message;
        }
        catch (StorageException failure)
        {
            throw host.ToException(failure);
        }
    }

    private static async ValueTask CommitAsync(
        FunctionContext context,
        Message message,
        KvBatch? batch = null
    )
    {
        batch ??= new KvBatch();
        batch.Add(message.TakesKey ? message : await WithoutPausedKeyAsync(context, message));
        var result = await context.CommitAsync(batch);
        if (!result.IsCommitted)
        {
            throw new InvocationRefusedException(
                CommitFailures.StatusOf(result),
                $"A message from '{context.Address}' to a workflow could not be sent: "
                    + (result.Reason ?? "the result of the commit is unknown.")
            );
        }
    }
}
