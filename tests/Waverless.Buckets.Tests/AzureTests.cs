using Waverless.Buckets.Support;
using Waverless.Kv;

namespace Waverless.Buckets;

public sealed class AzureTests : BucketTests
{
    private readonly AzuriteServer _server;

    public AzureTests(AzuriteServer server)
        : base(server) => _server = server;

    [FullRunTheory]
    [InlineData(0)]
    [InlineData(10)]
    public async Task A_broken_body_of_an_unchanged_blob_continues(int offset)
    {
        var setup = new ClientSetup();
        await (await OpenAsync(setup)).WriteAsync("a", Bytes, Ct);
        var proxy = new Proxy(async request =>
        {
            var response = await request.ForwardAsync();
            return request.Number == 1 ? await Proxy.CutAsync(response, isQuiet: false) : response;
        });

        var bytes = await ReadAsync(_server.Open(setup with { Proxy = proxy }), "a", offset);

        Assert.Equal(Bytes[offset..], bytes);
        Assert.Equal(2, proxy.Count);
    }

    [FullRunFact]
    public async Task A_deletion_removes_the_snapshots_of_a_blob()
    {
        var setup = new ClientSetup();
        var store = await OpenAsync(setup);
        await store.WriteAsync("a", Bytes, Ct);
        var blob = _server.Connect(setup).GetBlobClient($"{setup.Prefix}/a");
        var snapshot = await blob.CreateSnapshotAsync(cancellationToken: Ct);

        await store.DeleteAsync("a", Ct);

        Assert.False(await blob.WithSnapshot(snapshot.Value.Snapshot).ExistsAsync(Ct));
    }

    [FullRunFact]
    public async Task A_write_fails_if_the_account_keeps_versions()
    {
        var proxy = new Proxy(async request =>
        {
            var response = await request.ForwardAsync();
            response.Headers.Add("x-ms-version-id", "2027-01-01T00:00:00.0000000Z");
            return response;
        });
        var store = await OpenAsync(new() { Proxy = proxy });

        await FailsAsync(
            () => store.WriteAsync("a", Bytes, Ct).AsTask(),
            StorageError.Failed,
            "Turn off blob versioning"
        );
    }
}
