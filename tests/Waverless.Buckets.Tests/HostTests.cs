using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Buckets.Support;
using Waverless.Hosting;
using Waverless.Kv;

namespace Waverless.Buckets;

/// <summary>A host uses the buckets of both services.</summary>
public sealed class HostTests(SeaweedServer seaweed, AzuriteServer azurite) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("bucket-host");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [FullRunTheory]
    [InlineData("S3")]
    [InlineData("Azure")]
    public async Task A_large_blob_is_in_the_bucket_until_its_key_is_erased(string service)
    {
        var server = await StartAsync(service);
        var setup = new ClientSetup();
        var bucket = server.Open(setup);
        var photo = new byte[20_000_000];
        new Random(1).NextBytes(photo);

        await RunHostAsync(
            Configure,
            async services =>
                await StoreOf(services).SetBlobAsync("photo_1", new MemoryStream(photo), Ct)
        );

        Assert.InRange(await SizeOfAsync(bucket), photo.Length, photo.Length * 1.01);
        await RunHostAsync(
            Configure,
            async services =>
            {
                using (var reader = await StoreOf(services).OpenBlobReadAsync("photo_1", Ct))
                {
                    using var read = new MemoryStream();
                    await reader!.CopyToAsync(read, ct: Ct);
                    Assert.True(photo.AsSpan().SequenceEqual(read.ToArray()));
                    var end = new byte[10];
                    await reader.ReadAsync(photo.Length - end.Length, end, Ct);
                    Assert.Equal(photo[^end.Length..], end);
                }

                Assert.True((await StoreOf(services).EraseAsync("photo_1", Ct)).IsCommitted);
            }
        );

        // The small object by which a host recognizes its bucket remains.
        Assert.InRange(await SizeOfAsync(bucket), 0, 100);

        void Configure(IWaverlessBuilder waverless) =>
            server.Use(
                waverless.AddFunction("app/put", () => { }, f => f.Rpc().Writes("photo_{}")),
                setup
            );
    }

    private static IKvStore StoreOf(IServiceProvider services) =>
        services.GetRequiredKeyedService<IKvStore>("app");

    private static async Task<long> SizeOfAsync(IObjectStore bucket) =>
        await bucket.ListAsync("", Ct).Select(entry => entry.Length).SumAsync(Ct);

    private async Task<BucketServer> StartAsync(string service)
    {
        BucketServer server = service == "S3" ? seaweed : azurite;
        await server.StartAsync();
        return server;
    }

    private async Task RunHostAsync(
        Action<IWaverlessBuilder> configure,
        Func<IServiceProvider, Task> use
    )
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddWaverless(waverless =>
            configure(waverless.Configure(options => options.DataFolder = _folder.FullName))
        );
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        await host.StartAsync(Ct);
        await use(host.Services);
        await host.StopAsync(Ct);
    }
}
