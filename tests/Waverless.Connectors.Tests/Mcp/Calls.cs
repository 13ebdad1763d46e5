using System.Text.Json;
using ModelContextProtocol.Client;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;

namespace Waverless.Connectors.Mcp;

internal static class Calls
{
    public static CallToolRequestParams Of(string tool, string arguments = "{}") =>
        new()
        {
            Name = tool,
            Arguments = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(arguments),
        };

    public static async Task<CallToolResult> RunAsync(
        this McpClient client,
        string tool,
        string arguments = "{}"
    ) => await client.CallToolAsync(Of(tool, arguments));

    public static async Task<string> StartAsync(
        this McpClient client,
        string tool,
        string arguments = "{}"
    ) => (await client.CallToolAsTaskAsync(Of(tool, arguments))).TaskCreated!.TaskId;

    public static async Task<T> WaitAsync<T>(this McpClient client, string task)
        where T : GetTaskResult =>
        await Eventually.FindAsync(async () => await client.GetTaskAsync(task) as T);

    public static async Task<string> ResultOfAsync(this McpClient client, string task) =>
        (await client.WaitAsync<CompletedTaskResult>(task))
            .Result.GetProperty("content")[0]
            .GetProperty("text")
            .GetString()!;

    public static string Text(this CallToolResult result) =>
        Assert.IsType<TextContentBlock>(Assert.Single(result.Content)).Text;
}
