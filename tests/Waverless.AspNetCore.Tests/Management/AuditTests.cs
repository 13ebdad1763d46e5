using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Management;

/// <summary>Changes through the management API are logged with the name of the caller.</summary>
public sealed class AuditTests
{
    private const string Api = "/_waverless/api/v1/";

    [Fact]
    public async Task The_audit_log_records_changes_with_their_caller_and_omits_reads()
    {
        await using var node = await WebNode.StartAsync(
            w => w.AddFunction("app/x", () => "x"),
            options => options.Keys.Add(new("ann", "secret", ManagementRole.Operate))
        );
        node.Client.DefaultRequestHeaders.Add("X-Api-Key", "secret");
        using (await node.Client.GetAsync(Api + "apps"))
        using (await node.Client.PostAsync(Api + "triggers/pause", null))
        using (await node.Client.PostAsync(Api + "dead-letters/none/replay?why=x", null))
        {
            var entries = await EntriesAsync(node, "audit");
            Assert.Equal(
                ["POST dead-letters/{id}/replay", "POST triggers/pause"],
                entries.Select(entry => entry.GetProperty("action").GetString())
            );
            Assert.Equal("dead-letters/none/replay?why=x", Text(entries[0], "target"));
            Assert.Equal(404, entries[0].GetProperty("status").GetInt32());
            Assert.Equal("ann", Text(entries[1], "who"));
            Assert.Equal("127.0.0.1", Text(entries[1], "from"));
            var older = await EntriesAsync(node, "audit?limit=5&after=" + Text(entries[0], "id"));
            Assert.Equal(Text(entries[1], "id"), Text(Assert.Single(older), "id"));
        }
    }

    private static string Text(JsonElement entry, string name) =>
        entry.GetProperty(name).GetString()!;

    private static async Task<List<JsonElement>> EntriesAsync(WebNode node, string path)
    {
        using var response = await node.Client.GetAsync(Api + path);
        return [.. (await response.JsonAsync()).GetProperty("entries").EnumerateArray()];
    }
}
