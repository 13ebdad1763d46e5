using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Nodes;

namespace Waverless.AspNetCore.Management;

public sealed class PartitionChangeTests
{
    [FullRunFact]
    public async Task A_cluster_changes_the_partition_count_of_an_app_that_has_data()
    {
        await using var cluster = await WebCluster.StartAsync(3);
        await UploadAsync(cluster.Clients[0], 16);
        for (var i = 0; i < 10; i++)
        {
            var url = $"/_waverless/api/v1/kv/app/value?key=cart_{i}";
            using var written = await cluster.Clients[0].PutAsync(url, new StringContent("x"));
            Assert.True(written.IsSuccessStatusCode, await written.Content.ReadAsStringAsync());
        }

        await UploadAsync(cluster.Clients[1], 32);
        await Eventually.HoldsAsync(() =>
            Enumerable
                .Range(1, 3)
                .All(node =>
                    cluster.ServicesOf(node).GetRequiredService<Node>() is var running
                    && running.Catalog.Current.Apps["app"].Partitions.Count == 32
                    && !running.Layouts.Changes.Any()
                )
        );
        for (var i = 0; i < 10; i++)
        {
            using var read = await cluster
                .Clients[i % 3]
                .GetAsync($"/_waverless/api/v1/kv/app/value?key=cart_{i}");
            Assert.Equal(HttpStatusCode.OK, read.StatusCode);
        }
    }

    private static async Task UploadAsync(HttpClient client, int partitions)
    {
        var manifest =
            $"partition: {partitions}\n{Zip.Manifest}\n"
            + "    kvs: {'cart_{}': {ops: [set], partition: 0}}\n";
        using var form = Zip.Form(("app", Zip.App("one", manifest)));
        using var response = await client.PostAsync("/appmgmt/upload_app", form);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
    }
}
