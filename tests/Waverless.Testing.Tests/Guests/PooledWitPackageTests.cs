using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Testing.Guests;

/// <summary>Runs a C component that is built from sdk/wit, on the pooled path.</summary>
public sealed class PooledWitPackageTests : GuestContract
{
    private static string Component =>
        Path.Combine(GuestNode.Folder, "platform_component", "app.wasm");

    // The guest checks that it finds 'k_a' and 'k_old' in order, and that it reads "old".
    [Fact]
    public async Task A_component_scans_other_partitions_and_reads_the_content_of_blobs()
    {
        var manifest =
            """
            partition: 8
            commit: immediate
            fns:
              scans: {kvs: {"k_{}": {ops: [get, set], partition: 0}}}
              keys: {kvs: {"k_{}": {ops: [get, set, delete], partition: 0}}}
            """u8.ToArray();
        await using var node = await GuestNode.StartAsync(
            AppSource.FromFiles([
                new("app.wasm", await File.ReadAllBytesAsync(Component)),
                new("app.yaml", manifest),
            ])
        );
        await using var writer = await node.Store.OpenBlobWriteAsync("k_old");
        await writer.WriteAsync("old"u8.ToArray());
        await node.Store.CommitAsync(new KvBatch().SetBlob(await writer.CompleteAsync()));

        Assert.Null((await node.TryAsync("scans")).Error);
        Assert.Null((await node.TryAsync("keys")).Error);
    }

    [Fact]
    public Task A_job_appends_output() => AssertJobOutputAsync();

    protected override async Task<GuestNode> StartAsync(string settings = "")
    {
        var node = await GuestNode.StartAsync(
            await File.ReadAllBytesAsync(Component),
            _ => settings
        );
        Assert.DoesNotContain("component API", node.Logged);
        return node;
    }
}
