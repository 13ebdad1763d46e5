using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Waverless.Buckets.Support;
using Waverless.Kv;

namespace Waverless.Buckets;

public sealed class S3Tests : BucketTests
{
    private readonly SeaweedServer _server;

    public S3Tests(SeaweedServer server)
        : base(server) => _server = server;

    [Fact]
    public async Task A_write_is_one_plain_request_with_a_signed_body()
    {
        var proxy = new Proxy(async request =>
        {
            var message = request.Message;
            Assert.Equal(Bytes, await message.Content!.ReadAsByteArrayAsync(Ct));
            Assert.Equal(
                Convert.ToHexStringLower(SHA256.HashData(Bytes)),
                Assert.Single(message.Headers.GetValues("x-amz-content-sha256"))
            );
            Assert.DoesNotMatch(
                "(?i)checksum|trailer|chunked",
                $"{message.Headers}{message.Content.Headers}"
            );
            return new();
        });

        await _server.Open(new() { Proxy = proxy }).WriteAsync("a", Bytes, Ct);

        Assert.Equal(1, proxy.Count);
    }

    [FullRunFact]
    public async Task A_deletion_removes_all_versions_also_after_an_interruption()
    {
        var setup = new ClientSetup { Bucket = "versions" };
        var store = await OpenAsync(setup);
        using var client = _server.Connect(setup);
        await client.PutBucketAsync(setup.Bucket, Ct);
        await store.WriteAsync("a", Bytes, Ct);
        await store.WriteAsync("older", Bytes, Ct);
        await client.PutBucketVersioningAsync(
            new PutBucketVersioningRequest
            {
                BucketName = setup.Bucket,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            },
            Ct
        );
        await store.WriteAsync("a", Bytes, Ct);
        await store.WriteAsync("a", Bytes, Ct);
        await store.WriteAsync("ab", Bytes, Ct);
        var proxy = new Proxy(request =>
            request.Number <= 2 ? request.ForwardAsync() : Proxy.Error(503, "SlowDown")
        );
        var failing = _server.Open(setup with { Proxy = proxy, Retries = 0 });

        await FailsAsync(() => failing.DeleteAsync("a", Ct).AsTask(), StorageError.Unavailable);
        Assert.Contains(await ListAsync(store), entry => entry.Name == "a");
        await store.DeleteAsync("a", Ct);
        await store.DeleteAsync("older", Ct);

        var left = await client.ListVersionsAsync(setup.Bucket, Ct);
        Assert.Equal([$"{setup.Prefix}/ab"], left.Versions.Select(version => version.Key));
    }

    [Fact]
    public async Task A_list_continues_after_an_empty_page()
    {
        var store = OpenListing(
            "<IsTruncated>true</IsTruncated><NextContinuationToken>2</NextContinuationToken>",
            "<IsTruncated>false</IsTruncated>"
                + "<Contents><Key>a</Key><Size>3</Size><ETag>&quot;x&quot;</ETag></Contents>"
        );

        Assert.Equal([new("a", 3, "x")], await ListAsync(store));
    }

    [Theory]
    [InlineData("", "ListObjectsV2")]
    [InlineData("<NextContinuationToken>2</NextContinuationToken>", "repeats a page")]
    public async Task A_list_that_cannot_continue_fails(string token, string expected)
    {
        var page = $"<IsTruncated>true</IsTruncated>{token}";

        await FailsAsync(() => ListAsync(OpenListing(page, page)), StorageError.Failed, expected);
    }

    [Fact]
    public Task An_answer_that_is_no_list_is_not_taken_for_an_empty_list() =>
        FailsAsync(
            () => ListAsync(OpenListing("<Buckets/>")),
            StorageError.Failed,
            "ForcePathStyle"
        );

    [Theory]
    [InlineData(400, "RequestTimeout", StorageError.Unavailable, "Try again")]
    [InlineData(403, "AccessDenied", StorageError.Failed, "s3:ListBucket")]
    [InlineData(403, "InvalidObjectState", StorageError.Failed, "archive")]
    public async Task The_code_of_an_error_decides_its_fix(
        int status,
        string code,
        StorageError expected,
        string fix
    )
    {
        var store = _server.Open(
            new() { Proxy = new(_ => Proxy.Error(status, code)), Retries = 0 }
        );

        await FailsAsync(() => ReadAsync(store, "a"), expected, fix);
    }

    private IObjectStore OpenListing(params string[] pages) =>
        _server.Open(
            new()
            {
                Prefix = "",
                Proxy = new(request =>
                    Task.FromResult(
                        Proxy.Xml(
                            $"<ListBucketResult>{pages[request.Number - 1]}</ListBucketResult>"
                        )
                    )
                ),
            }
        );
}
