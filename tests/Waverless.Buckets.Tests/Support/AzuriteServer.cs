using System.Diagnostics;
using Azure.Core.Pipeline;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Buckets.Support;
using Waverless.Hosting;

[assembly: AssemblyFixture(typeof(AzuriteServer))]

namespace Waverless.Buckets.Support;

/// <summary>Azurite, the emulator of Azure Blob Storage.</summary>
public sealed class AzuriteServer : BucketServer
{
    private const string Account = "tests";

    private readonly int _port = FreePorts.Find();

    public override string Secret { get; } = Convert.ToBase64String("secret-of-the-tests"u8);

    public BlobContainerClient Connect(ClientSetup setup)
    {
        var options = new BlobClientOptions
        {
            Retry = { MaxRetries = setup.Retries, Delay = TimeSpan.FromMilliseconds(1) },
        };
        if (setup.Proxy is not null)
        {
            options.Transport = new HttpClientTransport(setup.Proxy);
        }

        return new(
            new Uri($"http://127.0.0.1:{_port}/{Account}/{setup.Bucket}"),
            new StorageSharedKeyCredential(
                Account,
                setup.HasWrongSecret ? $"AAAA{Secret}" : Secret
            ),
            options
        );
    }

    public override void Add(IWaverlessBuilder waverless, string name, ClientSetup setup) =>
        waverless.AddAzureBucket(name, Connect(setup), setup.Prefix);

    public override void Use(IWaverlessBuilder waverless, ClientSetup setup) =>
        waverless.UseAzureObjects(Connect(setup), setup.Prefix);

    public override Task PutAsync(string key, byte[] bytes, string type, string? encoding = null) =>
        UploadAsync(
            key,
            bytes,
            new()
            {
                HttpHeaders = new() { ContentType = type, ContentEncoding = encoding },
            }
        );

    public override Task CreateFolderAsync(string key) =>
        UploadAsync(
            key,
            [],
            new() { Metadata = new Dictionary<string, string> { ["hdi_isfolder"] = "true" } }
        );

    protected override ProcessStartInfo Prepare(string folder)
    {
        string[] arguments =
        [
            "--blobHost=127.0.0.1",
            $"--blobPort={_port}",
            "--disableTelemetry",
            "--inMemoryPersistence",
            // The client can be newer than the emulator.
            "--skipApiVersionCheck",
            "--silent",
        ];
        return new(Programs.Require("azurite-blob"), arguments)
        {
            Environment = { ["AZURITE_ACCOUNTS"] = $"{Account}:{Secret}" },
        };
    }

    protected override Task CreateBucketAsync() =>
        Connect(new() { Retries = 0 }).CreateIfNotExistsAsync();

    private async Task UploadAsync(string key, byte[] bytes, BlobUploadOptions options) =>
        await Connect(new()).GetBlobClient(key).UploadAsync(new BinaryData(bytes), options);
}
