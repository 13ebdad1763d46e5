using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Waverless.Concurrency;
using Waverless.Serialization;

namespace Waverless.Workflows;

/// <summary>Sends requests to workflows, with typed data and replies.</summary>
public static class WorkflowReplyExtensions
{
    /// <inheritdoc cref="IWorkflows.RequestReplyAsync"/>
    /// <typeparam name="TData">Type of the data.</typeparam>
    /// <typeparam name="TReply">Type of the reply.</typeparam>
    /// <param name="workflows">The workflow service.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="name">Name of the request.</param>
    /// <param name="data">Data of the request.</param>
    /// <param name="dataType">JSON metadata of the data.</param>
    /// <param name="replyType">JSON metadata of the reply.</param>
    /// <param name="requestId">Makes the call safe to repeat. Null for a new id.</param>
    /// <param name="ct">Cancels the wait, but not the request.</param>
    public static async ValueTask<TReply> RequestReplyAsync<TData, TReply>(
        this IWorkflows workflows,
        string function,
        string id,
        string name,
        TData data,
        JsonTypeInfo<TData> dataType,
        JsonTypeInfo<TReply> replyType,
        string? requestId = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(workflows);
        ArgumentNullException.ThrowIfNull(dataType);
        ArgumentNullException.ThrowIfNull(replyType);
        var json = JsonCodec.WritePayload(data, dataType, LossPolicy.RefuseStale);
        var reply = await workflows.RequestReplyAsync(function, id, name, json, requestId, ct);
        return JsonCodec.Read(reply.Span, replyType)!;
    }

    /// <inheritdoc cref="IWorkflows.RequestReplyAsync"/>
    /// <typeparam name="TReply">Type of the reply.</typeparam>
    /// <param name="workflows">The workflow service.</param>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="name">Name of the request.</param>
    /// <param name="data">Data of the request. It is serialized by its runtime type.</param>
    /// <param name="requestId">Makes the call safe to repeat. Null for a new id.</param>
    /// <param name="ct">Cancels the wait, but not the request.</param>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static async ValueTask<TReply> RequestReplyAsync<TReply>(
        this IWorkflows workflows,
        string function,
        string id,
        string name,
        object? data = null,
        string? requestId = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(workflows);
        if (data is CancellationToken)
        {
            throw new ArgumentException(
                "A token cannot be the data. Pass it as 'ct: token'.",
                nameof(data)
            );
        }

        var json = WebJson.Write(data, LossPolicy.RefuseStale);
        var reply = await workflows.RequestReplyAsync(function, id, name, json, requestId, ct);
        return JsonCodec.Read(reply.Span, WebJson.TypeOf<TReply>())!;
    }
}
