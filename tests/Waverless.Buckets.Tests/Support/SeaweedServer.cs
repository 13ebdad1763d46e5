using System.Diagnostics;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Buckets.Support;
using Waverless.Hosting;

[assembly: AssemblyFixture(typeof(SeaweedServer))]

namespace Waverless.Buckets.Support;

/// <summary>SeaweedFS, which implements the API of S3.</summary>
public sealed class SeaweedServer : BucketServer
{
    private static readonly string[] Parts = ["s3", "master", "volume", "filer"];

    private readonly int[] _ports = FreePorts.Find(Parts.Length);

    static SeaweedServer() =>
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

    public override string Secret => "secret-of-the-tests";

    public AmazonS3Client Connect(ClientSetup setup) =>
        new(
            new BasicAWSCredentials("tests", setup.HasWrongSecret ? $"{Secret}2" : Secret),
            new AmazonS3Config
            {
                ServiceURL = $"http://127.0.0.1:{_ports[0]}",
                AuthenticationRegion = "us-east-1",
                DefaultConfigurationMode = DefaultConfigurationMode.Standard,
                ForcePathStyle = true,
                MaxErrorRetry = setup.Retries,
                // The clients of an endpoint would share one budget for their retries.
                ThrottleRetries = false,
                HttpClientFactory = setup.Proxy is null ? null : new ProxyClients(setup.Proxy),
            }
        );

    public override void Add(IWaverlessBuilder waverless, string name, ClientSetup setup) =>
        waverless.AddS3Bucket(name, Connect(setup), setup.Bucket, setup.Prefix);

    public override void Use(IWaverlessBuilder waverless, ClientSetup setup) =>
        waverless.UseS3Objects(Connect(setup), setup.Bucket, setup.Prefix);

    public override async Task PutAsync(
        string key,
        byte[] bytes,
        string type,
        string? encoding = null
    )
    {
        using var client = Connect(new());
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = BucketName,
                Key = key,
                InputStream = new MemoryStream(bytes),
                Headers = { ContentType = type, ContentEncoding = encoding },
            }
        );
    }

    public override Task CreateFolderAsync(string key) =>
        PutAsync($"{key}/", [], "application/x-directory");

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (OperatingSystem.IsLinux())
        {
            // No option moves these sockets into the server's folder.
            foreach (var (part, port) in Parts.Zip(_ports))
            {
                File.Delete($"/tmp/seaweedfs-{part}-grpc-{port + 1}.sock");
            }
        }
    }

    protected override ProcessStartInfo Prepare(string folder)
    {
        var program = Programs.Require("weed");
        File.WriteAllText(
            Path.Combine(folder, "s3.json"),
            $$"""
            { "identities": [{
                "name": "tests",
                "credentials": [{ "accessKey": "tests", "secretKey": "{{Secret}}" }],
                "actions": ["Admin", "Read", "Write", "List"] }] }
            """
        );
        string[] arguments =
        [
            "server",
            $"-dir={folder}",
            "-ip=127.0.0.1",
            "-master.peers=none",
            "-master.telemetry=false",
            "-master.volumeSizeLimitMB=1024",
            "-volume.max=100",
            "-volume.minFreeSpace=0",
            $"-filer.localSocket={folder}/filer.sock",
            "-s3",
            "-s3.config=s3.json",
            "-s3.iam=false",
            "-s3.port.iceberg=0",
            $"-s3.localSocket={folder}/s3.sock",
            .. Parts.Zip(_ports, (part, port) => $"-{part}.port={port}"),
            .. Parts.Zip(_ports, (part, port) => $"-{part}.port.grpc={port + 1}"),
        ];
        return new(program, arguments)
        {
            Environment = { ["HOME"] = folder, ["WEED_MASTER_VOLUME_GROWTH_COPY_1"] = "1" },
        };
    }

    protected override async Task CreateBucketAsync()
    {
        using var client = Connect(new() { Retries = 0 });
        if ((await client.ListBucketsAsync()).Buckets is null or [])
        {
            await client.PutBucketAsync(BucketName);
        }

        // Writes succeed only after the volume server has joined.
        await PutAsync("ready", [1], "application/octet-stream");
    }

    private sealed class ProxyClients(Proxy proxy) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
            new(proxy, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan };

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
