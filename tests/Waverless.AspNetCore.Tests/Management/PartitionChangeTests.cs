using System.Net;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Management;

public sealed class PartitionChangeTests
{
    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_cluster_rejects_changing_the_partition_count_of_an_app_that_has_data()
    {
        await using var cluster = await WebCluster.StartAsync(3);
        await UploadAsync(cluster.Clients[0], 16, HttpStatusCode.OK);
        for (var i = 0; i < 10; i++)
        {
            var url = $"/_waverless/api/v1/kv/app/value?key=cart_{i}";
            using var written = await cluster.Clients[0].PutAsync(url, new StringContent("x"));
            Assert.True(written.IsSuccessStatusCode, await written.Content.ReadAsStringAsync());
        }

        foreach (var client in cluster.Clients)
        {
            var text = await UploadAsync(client, 32, HttpStatusCode.UnprocessableEntity);
            Assert.Contains("'partition: 16'", text, StringComparison.Ordinal);
            Assert.Contains("'partition: 32'", text, StringComparison.Ordinal);
            Assert.Contains("another app name", text, StringComparison.Ordinal);
        }

        var key = "/_waverless/api/v1/kv/app/value?key=cart_7";
        Assert.Equal(HttpStatusCode.OK, (await cluster.Clients[1].GetAsync(key)).StatusCode);
    }

    private static async Task<string> UploadAsync(
        HttpClient client,
        int partitions,
        HttpStatusCode expected
    )
    {
        var manifest =
            $"partition: {partitions}\n{Zip.Manifest}\n"
            + "    kvs: {'cart_{}': {ops: [set], partition: 0}}\n";
        using var form = Zip.Form(("app", Zip.App("one", manifest)));
        using var response = await client.PostAsync("/appmgmt/upload_app", form);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == expected, text);
        return text.Replace("\\u0027", "'", StringComparison.Ordinal);
    }
}
