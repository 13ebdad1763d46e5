using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>Earlier values of keys are still available after their partition has moved.</summary>
public sealed class PastAfterMoveTests
{
    private const string Api = "/_waverless/api/v1/";

    [FullRunFact]
    public async Task Key_history_can_be_read_and_undone_after_the_partition_moves()
    {
        await using var cluster = await WebCluster.StartAsync(3);
        var client = cluster.Clients[0];
        var first = new Dictionary<string, long>();
        for (var i = 0; i < 6; i++)
        {
            var app = $"app{i}";
            using var form = Zip.Form((app, Zip.App("x")));
            using var upload = await client.PostAsync("/appmgmt/upload_app", form);
            Assert.True(upload.IsSuccessStatusCode, await upload.Content.ReadAsStringAsync());
            first.Add(app, await WriteAsync(client, app, "first"));
            await WriteAsync(client, app, "second");
        }

        using (var left = await client.PostAsync($"{Api}cluster/leave?node=3", null))
        {
            Assert.True(left.IsSuccessStatusCode, await left.Content.ReadAsStringAsync());
        }

        foreach (var (app, revision) in first)
        {
            var kv = $"{Api}kv/{app}/";
            Assert.Equal("first", await client.GetStringAsync($"{kv}value?key=a&asOf={revision}"));
            using var listed = await client.GetAsync($"{kv}history?key=a");
            var changes = (await listed.JsonAsync()).GetProperty("changes");
            Assert.Equal(2, changes.GetArrayLength());
            var last = changes[0].GetProperty("revision").GetInt64();
            using var undone = await client.PostAsync($"{kv}undo?key=a&revision={last}", null);
            Assert.True(undone.IsSuccessStatusCode, await undone.Content.ReadAsStringAsync());
            Assert.Equal("first", await client.GetStringAsync($"{kv}value?key=a"));
        }
    }

    private static async Task<long> WriteAsync(HttpClient client, string app, string value)
    {
        using var body = new StringContent(value);
        using var response = await client.PutAsync($"{Api}kv/{app}/value?key=a", body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return (await response.JsonAsync()).GetProperty("revision").GetInt64();
    }
}
