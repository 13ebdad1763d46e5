using Microsoft.Extensions.DependencyInjection;
using Waverless.Buckets.Support;
using Waverless.Hosting;
using Waverless.Kv;

namespace Waverless.Buckets.Guides;

/// <summary>The examples of docs/guides/data.md, and of the packages' README.md.</summary>
public sealed class BucketsGuide(SeaweedServer seaweed, AzuriteServer azurite)
{
    private readonly ClientSetup _denied = new()
    {
        Bucket = "shop",
        Proxy = new(_ => Proxy.Error(403, "AccessDenied")),
    };

    [Fact]
    public async Task Each_call_for_S3_registers_its_own_prefix()
    {
        using var s3 = seaweed.Connect(_denied);
        await CheckAsync(waverless =>
        {
            waverless.UseS3Objects(s3, bucket: "shop", prefix: "objects");
            waverless.AddS3Bucket("exports", s3, bucket: "shop", prefix: "exports");
        });
    }

    [Fact]
    public async Task Each_call_for_Azure_registers_its_own_prefix()
    {
        var container = azurite.Connect(_denied);
        await CheckAsync(waverless =>
        {
            waverless.UseAzureObjects(container, prefix: "objects");
            waverless.AddAzureBucket("exports", container, prefix: "exports");
        });
    }

    private static async Task CheckAsync(Action<IWaverlessBuilder> configure)
    {
        await using var services = new ServiceCollection()
            .AddWaverless(configure)
            .BuildServiceProvider();

        Assert.Matches("'objects/a' .* 'shop'", await ErrorOfAsync(null));
        Assert.Matches("'exports/a' .* 'shop'", await ErrorOfAsync("exports"));

        async Task<string> ErrorOfAsync(string? name)
        {
            var store = services.GetRequiredKeyedService<IObjectStore>(name);
            var error = await Assert.ThrowsAsync<StorageException>(() =>
                store.DeleteAsync("a", TestContext.Current.CancellationToken).AsTask()
            );
            return error.Message;
        }
    }
}
