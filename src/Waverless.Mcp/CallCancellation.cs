using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;
using Waverless.AspNetCore.Users;

namespace Waverless.Mcp;

/// <summary>Cancels the call of one HTTP request in the way of its protocol version.</summary>
internal sealed class CallCancellation(HttpContext http, UserFunctions user)
{
    // Null if a closed connection cancels the call.
    private readonly ClientSession? _session = HasHandshake(
        http.Request.Headers["MCP-Protocol-Version"]
    )
        ? http.Features.Get<ClientSession>()
        : null;

    /// <summary>Returns whether a version begins with <c>initialize</c>. Versions are dates.</summary>
    public static bool HasHandshake(string? version) =>
        string.CompareOrdinal(version, "2026-07-28") < 0;

    public void AddTo(McpServerOptions server)
    {
        if (_session is { Id: "" })
        {
            // The response can start before a filter has seen whether the request is the handshake.
            ClientSession.Begin(http.Response);
        }
        else if (_session is { } session)
        {
            server.Filters.Message.IncomingFilters.Add(next =>
                async (message, ct) =>
                {
                    if (FindCancelled(message.JsonRpcMessage) is { } id)
                    {
                        // The SDK cancels its token as soon as it has accepted the notification.
                        await user.CancelCallAsync(session.KeyOf(id), CancellationToken.None);
                    }

                    await next(message, ct);
                }
            );
        }
    }

    /// <summary>Runs a call with a token that signals the client's cancellation.</summary>
    public async Task<CallToolResult?> RunAsync(
        JsonRpcRequest request,
        Func<CancellationToken, Task<CallToolResult?>> call,
        CancellationToken closed
    ) =>
        _session switch
        {
            null => await call(closed),
            { Id: "" } => await call(CancellationToken.None),
            _ => await user.RunCancellableAsync(
                _session.KeyOf(request.Id),
                cancelled => RunOpenAsync(request, call, cancelled)
            ),
        };

    private static async Task<CallToolResult?> RunOpenAsync(
        JsonRpcRequest request,
        Func<CancellationToken, Task<CallToolResult?>> call,
        CancellationToken cancelled
    )
    {
        try
        {
            return await call(cancelled);
        }
        catch (OperationCanceledException) when (cancelled.IsCancellationRequested)
        {
            // The SDK would log the exception as a failure of the tool.
            return ToolResults.Error("The call was cancelled.");
        }
        finally
        {
            if (
                cancelled.IsCancellationRequested && request.Context?.RelatedTransport is { } stream
            )
            {
                // A cancelled call gets no response, so its stream must end without one.
                await stream.DisposeAsync();
            }
        }
    }

    private static RequestId? FindCancelled(JsonRpcMessage message) =>
        message
            is JsonRpcNotification
            {
                Method: NotificationMethods.CancelledNotification,
                Params: JsonObject values
            }
        && values["requestId"] is JsonValue id
            ? id.GetValueKind() == JsonValueKind.String
                ? new RequestId(id.ToString())
                : id.TryGetValue(out long number)
                    ? new RequestId(number)
                    : null
            : null;
}
