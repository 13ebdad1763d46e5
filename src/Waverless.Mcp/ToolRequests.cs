using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;
using ModelContextProtocol.Server;
using Waverless.AspNetCore.Users;
using Waverless.Invocations;
using Waverless.Tools;

namespace Waverless.Mcp;

/// <summary>Lists and calls tools for the user of one HTTP request.</summary>
internal sealed class ToolRequests
{
    private readonly IServiceProvider _services;
    private readonly FunctionCatalog _catalog;
    private readonly UserFunctions _user;
    private readonly CallCancellation _cancellation;

    public ToolRequests(HttpContext http)
    {
        _services = http.RequestServices;
        _catalog = _services.GetRequiredService<FunctionCatalog>();
        _user = _catalog.For(http);
        _cancellation = new(http, _user);
        Tasks = new(_catalog, _user, _services);
    }

    public ToolTasks Tasks { get; }

    /// <summary>Whether a call starts a job or workflow without waiting for it.</summary>
    public bool ReturnsTasks { get; set; }

    /// <summary>Id of the task that replaces the result of the call. Null if there is none.</summary>
    public string? StartedTask { get; private set; }

    /// <summary>Adds the functions to the handlers of the request's server.</summary>
    public void AddTo(McpServerOptions server)
    {
        var (list, call) = (server.Handlers.ListToolsHandler, server.Handlers.CallToolHandler);
        server.Handlers.ListToolsHandler = async (request, ct) =>
        {
            var result = list is null ? new() : await list(request, ct);
            if (request.Params?.Cursor is null)
            {
                result.Tools = [.. result.Tools, .. await ListAsync(server, ct)];
            }
            else if (list is null)
            {
                throw new McpProtocolException(
                    "The cursor is not valid. The list of tools has one page.",
                    McpErrorCode.InvalidParams
                );
            }

            return result;
        };
        server.Handlers.CallToolHandler = async (request, ct) =>
            await _cancellation.RunAsync(
                request.JsonRpcRequest,
                async cancelled =>
                    await FindAsync(request.Params.Name, server, ct) is { } tool
                        ? await CallAsync(tool, request, cancelled, ct)
                        : null,
                ct
            )
            ?? (
                call is not null
                    ? await call(request, ct)
                    : throw new McpProtocolException(
                        $"Unknown tool: '{request.Params.Name}'",
                        McpErrorCode.InvalidParams
                    )
            );
        _cancellation.AddTo(server);
        _services.GetService<TaskRequests>()?.AddTo(server, this);
    }

    /// <summary>Returns the arguments of a call as one JSON object.</summary>
    private static JsonElement ArgumentsOf(CallToolRequestParams call) =>
        call.Arguments is { } arguments
            ? JsonSerializer.SerializeToElement(
                arguments,
                ToolResults.TypeOf<IDictionary<string, JsonElement>>()
            )
            : default;

    /// <summary>Returns null if no function has the name.</summary>
    /// <exception cref="McpProtocolException">The tool cannot be served.</exception>
    private async Task<FunctionTool?> FindAsync(
        string name,
        McpServerOptions server,
        CancellationToken ct
    )
    {
        var named = FunctionTool
            .ByName(await _catalog.ListAsync(ct))
            .FirstOrDefault(one => one.Key == name);
        return named is not null && FunctionTool.FindProblem(named, server) is not null
            ? throw new McpProtocolException(
                $"The tool '{name}' is not available. The health of the host shows the reason.",
                McpErrorCode.InvalidParams
            )
            : named?.Single();
    }

    private async Task<IEnumerable<Tool>> ListAsync(McpServerOptions server, CancellationToken ct)
    {
        var allowed = (await _user.ListAsync(ct)).Select(function => function.Address).ToHashSet();
        return from named in FunctionTool.ByName(await _catalog.ListAsync(ct))
            where FunctionTool.FindProblem(named, server) is null
            let tool = named.Single()
            where allowed.Contains(tool.Function.Address)
            select tool.Describe();
    }

    private async Task<CallToolResult> CallAsync(
        FunctionTool tool,
        RequestContext<CallToolRequestParams> request,
        CancellationToken ct,
        CancellationToken closed
    )
    {
        var arguments = ArgumentsOf(request.Params);
        if (!tool.IsBackground)
        {
            return ToolResults.Of(tool, await _user.CallAsync(tool.Address, arguments, ct: ct));
        }

        if (tool.Declared.Task == ToolTask.Required && !ReturnsTasks)
        {
            throw new MissingRequiredClientCapabilityException(
                new()
                {
                    Extensions = new Dictionary<string, object>
                    {
                        [TasksProtocol.ExtensionId] = new JsonObject(),
                    },
                },
                $"The tool '{tool.Name}' runs only as a task. The client and the server must support tasks."
            );
        }

        string id;
        try
        {
            // An interrupted start could commit work whose id is unknown.
            id = await Tasks.StartAsync(tool, arguments, CancellationToken.None);
        }
        catch (InvocationRefusedException refused)
        {
            return ToolResults.Error(refused.Message);
        }

        if (ReturnsTasks)
        {
            StartedTask = id;
            return new();
        }

        return await _services
            .GetRequiredService<TaskWaits>()
            .WaitAsync(Tasks, id, request, ct, closed);
    }
}
