using System.Text.Json;
using ModelContextProtocol;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;

namespace Waverless.Mcp;

/// <summary>Starts tasks as jobs and workflows, and answers the SDK's requests about them.</summary>
internal sealed class TaskRequests : IMcpTaskStore
{
    public const string DiagnosticId = "WVLEXP001";

    private const long PollIntervalMs = 500;

    // The methods of a store do not receive their request.
    private readonly AsyncLocal<ToolTasks> _current = new();

    event Action<InputResponseReceivedEventArgs>? IMcpTaskStore.InputResponseReceived
    {
        add { }
        remove { }
    }

    /// <summary>Adds tasks to the server of one HTTP request.</summary>
    public void AddTo(McpServerOptions server, ToolRequests tools)
    {
        server.Filters.Message.IncomingFilters.Add(next =>
            async (message, ct) =>
            {
                _current.Value = tools.Tasks;
                tools.Tasks.Request = message.JsonRpcMessage;
                await next(message, ct);
            }
        );
#pragma warning disable MCPEXP002 // WithWaverlessTasks is experimental for this reason.
        server.Filters.Request.CallToolWithAlternateFilters.Add(
            async (request, next, ct) =>
            {
                // The handler starts the task, so that the server's other filters run first.
                tools.ReturnsTasks = SupportsTasks(request.JsonRpcRequest);
                var result = await next(request, ct);
                if (tools.StartedTask is not { } id)
                {
                    return result;
                }

                var state = await tools.Tasks.FindAsync(id, ct) ?? throw Unknown(id);
                return ResultOrAlternate<CallToolResult>.FromAlternate(
                    new CreateTaskResult
                    {
                        TaskId = id,
                        Status = McpTaskStatus.Working,
                        CreatedAt = state.CreatedAt,
                        LastUpdatedAt = state.CreatedAt,
                        TimeToLive = tools.Tasks.Retention,
                        PollIntervalMs = PollIntervalMs,
                    },
                    McpTasksJsonContext.Default.CreateTaskResult
                );
            }
        );
#pragma warning restore MCPEXP002
    }

    public async Task<McpTaskInfo?> GetTaskAsync(
        string taskId,
        CancellationToken cancellationToken = default
    )
    {
        if (await _current.Value!.FindAsync(taskId, cancellationToken) is not { } state)
        {
            return null;
        }

        var error = new JsonRpcErrorDetail
        {
            Code = (int)McpErrorCode.InternalError,
            Message = state.Message ?? "",
        };
        return new(taskId, state.Status, state.CreatedAt, state.ChangedAt)
        {
            PollIntervalMs = PollIntervalMs,
            TimeToLive = _current.Value.LifetimeOf(state),
            StatusMessage = state.Message,
            InputRequests = _current.Value.QuestionsOf(state),
            Result = state.Result is { } result ? ElementOf(result) : null,
            Error = state.Status == McpTaskStatus.Failed ? ElementOf(error) : null,
        };
    }

    public async Task<bool> SetCancelledAsync(
        string taskId,
        CancellationToken cancellationToken = default
    ) =>
        await _current.Value!.CancelAsync(taskId, cancellationToken) ? true : throw Unknown(taskId);

    public async Task ResolveInputRequestsAsync(
        string taskId,
        IDictionary<string, InputResponse> inputResponses,
        CancellationToken cancellationToken = default
    )
    {
        if (!await _current.Value!.AnswerAsync(taskId, inputResponses, cancellationToken))
        {
            throw Unknown(taskId);
        }
    }

    // The SDK calls the remaining methods only for tasks that it runs itself.
    Task<McpTaskInfo> IMcpTaskStore.CreateTaskAsync(CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task IMcpTaskStore.SetCompletedAsync(
        string taskId,
        JsonElement result,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    Task IMcpTaskStore.SetFailedAsync(
        string taskId,
        JsonElement error,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    Task IMcpTaskStore.SetInputRequestsAsync(
        string taskId,
        IDictionary<string, InputRequest> inputRequests,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    private static bool SupportsTasks(JsonRpcRequest request) =>
        !CallCancellation.HasHandshake(request.Context?.ProtocolVersion)
        && request.Context?.ClientCapabilities?.Extensions?.ContainsKey(TasksProtocol.ExtensionId)
            == true;

    private static JsonElement ElementOf<T>(T value) =>
        JsonSerializer.SerializeToElement(value, ToolResults.TypeOf<T>());

    private static McpProtocolException Unknown(string id) =>
        new($"Unknown task: '{id}'", McpErrorCode.InvalidParams);
}
