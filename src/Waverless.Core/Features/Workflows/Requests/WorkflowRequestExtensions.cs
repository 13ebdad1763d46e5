using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Waverless.Serialization;

namespace Waverless.Workflows;

/// <summary>Lets a workflow wait for the requests of <see cref="IWorkflows.RequestReplyAsync"/>.</summary>
public static class WorkflowRequestExtensions
{
    /// <summary>Waits for a request, and ignores its data. Requests queue together with events.</summary>
    /// <param name="flow">Context of the workflow.</param>
    /// <param name="name">Name of the request.</param>
    /// <exception cref="OperationCanceledException">The workflow or the branch was cancelled.</exception>
    public static Task<ReceivedWorkflowRequest> WaitForRequest(
        this WorkflowContext flow,
        string name
    ) => flow.WaitForRequest(name, Timeout.InfiniteTimeSpan)!;

    /// <inheritdoc cref="WaitForRequest(WorkflowContext, string)"/>
    /// <param name="flow">Context of the workflow.</param>
    /// <param name="name">Name of the request.</param>
    /// <param name="timeout">Maximum time to wait.</param>
    /// <returns>The request. Null after the timeout.</returns>
    public static Task<ReceivedWorkflowRequest?> WaitForRequest(
        this WorkflowContext flow,
        string name,
        TimeSpan timeout
    ) =>
        ReceiveAsync<ReceivedWorkflowRequest>(
            flow,
            name,
            timeout,
            request => new UntypedRequest(flow, request)
        );

    /// <summary>
    /// Waits for a request with data. If the data is null or unreadable, its caller gets an error, and the
    /// wait continues.
    /// </summary>
    /// <typeparam name="T">Type of the data. Only a nullable value type accepts null.</typeparam>
    /// <param name="flow">Context of the workflow.</param>
    /// <param name="name">Name of the request.</param>
    /// <param name="type">JSON metadata of the data.</param>
    /// <exception cref="OperationCanceledException">The workflow or the branch was cancelled.</exception>
    public static Task<ReceivedWorkflowRequest<T>> WaitForRequest<T>(
        this WorkflowContext flow,
        string name,
        JsonTypeInfo<T> type
    ) => flow.WaitForRequest(name, type, Timeout.InfiniteTimeSpan)!;

    /// <inheritdoc cref="WaitForRequest{T}(WorkflowContext, string, JsonTypeInfo{T})"/>
    /// <param name="flow">Context of the workflow.</param>
    /// <param name="name">Name of the request.</param>
    /// <param name="type">JSON metadata of the data.</param>
    /// <param name="timeout">Maximum time to wait.</param>
    /// <returns>The request. Null after the timeout.</returns>
    public static Task<ReceivedWorkflowRequest<T>?> WaitForRequest<T>(
        this WorkflowContext flow,
        string name,
        JsonTypeInfo<T> type,
        TimeSpan timeout
    )
    {
        ArgumentNullException.ThrowIfNull(type);
        return ReceiveAsync(flow, name, timeout, request => Read(flow, request, type));
    }

    /// <inheritdoc cref="WaitForRequest{T}(WorkflowContext, string, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static Task<ReceivedWorkflowRequest<T>> WaitForRequest<T>(
        this WorkflowContext flow,
        string name
    ) => flow.WaitForRequest(name, WebJson.TypeOf<T>());

    /// <inheritdoc cref="WaitForRequest{T}(WorkflowContext, string, JsonTypeInfo{T}, TimeSpan)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static Task<ReceivedWorkflowRequest<T>?> WaitForRequest<T>(
        this WorkflowContext flow,
        string name,
        TimeSpan timeout
    ) => flow.WaitForRequest(name, WebJson.TypeOf<T>(), timeout);

    private static async Task<T?> ReceiveAsync<T>(
        WorkflowContext flow,
        string name,
        TimeSpan timeout,
        Func<RequestEvent, T?> read
    )
        where T : class
    {
        ArgumentNullException.ThrowIfNull(flow);
        WorkflowOperations.EnsureValidName(name, nameof(name));
        OpenStep? first = null;
        while (true)
        {
            // An unreadable request must not extend the timeout.
            var wait = flow.Turn.Run.Begin(
                HistoryKind.Wait,
                name + RequestEvent.Suffix,
                item =>
                    first is null
                        ? WorkflowOperations.WithDueTime(item, timeout)
                        : item with
                        {
                            DueMs = first.Item.DueMs,
                        }
            );
            first ??= wait;
            if (await TurnScheduler.ContinueInline(wait.Ended) is not { IsRequest: true } raised)
            {
                return null;
            }

            if (read(new(raised.Name, raised.Data)) is { } request)
            {
                return request;
            }
        }
    }

    private static ReceivedWorkflowRequest<T>? Read<T>(
        WorkflowContext flow,
        RequestEvent request,
        JsonTypeInfo<T> type
    )
    {
        // A replay must neither apply a request whose caller got an error, nor skip one that it has applied.
        var (run, recorded) = (flow.Turn.Run, flow.Turn.Run.Cursor.Next);
        var wasRefused = recorded is { RefusesData: true } && recorded.RepliesTo == request.Id;
        var error = "The data is missing or null.";
        try
        {
            var data = flow.Serializer.Read(request.Data.Span, type);
            if (!wasRefused && (data is not null || typeof(T).IsValueType))
            {
                return new(flow, request, data);
            }
        }
        catch (Exception malformed) when (malformed is not OutOfMemoryException)
        {
            if (
                recorded is not null
                && !wasRefused
                && run.NeedsOtherCode(malformed, request.Data.Span, type)
            )
            {
                run.HoldForCode($"the request '{request.Name}'", malformed);
                return null;
            }

            error = malformed.Message;
        }

        using var unreadable = new UntypedRequest(flow, request);
        unreadable.Fail(
            WorkflowRequestFailure.Invalid,
            $"The workflow '{flow.Id}' of '{flow.Function}' cannot read the request '{request.Name}' as "
                + $"{typeof(T).Name}. {error}"
        );
        return null;
    }
}
