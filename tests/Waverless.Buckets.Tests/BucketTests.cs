using System.IO.Compression;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Waverless.Buckets.Support;
using Waverless.Hosting.Buckets;
using Waverless.Kv;
using Waverless.Testing.Contracts;

namespace Waverless.Buckets;

/// <summary>The promises that both packages keep.</summary>
public abstract class BucketTests(BucketServer server)
{
    protected static readonly byte[] Bytes = [.. Enumerable.Range(0, 200).Select(i => (byte)i)];

    public static TheoryData<string> Cases =>
        [.. new ObjectStoreContract(() => throw new NotSupportedException()).Cases];

    protected static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunTheory]
    [MemberData(nameof(Cases))]
    public async Task The_bucket_keeps_the_contract(string name)
    {
        var bucket = (Bucket)await OpenAsync(new());
        bucket.PageSize = DeepRun.Choose(7, bucket.PageSize);
        var contract = new ObjectStoreContract(() => Task.FromResult<IObjectStore>(bucket))
        {
            ListLength = DeepRun.Choose(30, 1_100),
            Timeout = TimeSpan.FromMinutes(5),
        };

        Assert.Null((await contract.RunAsync(name, Ct)).SkipReason);
    }

    [FullRunFact]
    public async Task A_prefix_is_a_folder_and_its_markers_are_no_objects()
    {
        var prefix = BucketServer.NewPrefix();
        var store = await OpenAsync(new() { Prefix = prefix });
        await server.CreateFolderAsync($"{prefix}/2027");
        await server.PutAsync($"{prefix}/2027/a.csv", Bytes, "text/csv");
        await server.PutAsync($"{prefix}2/b.csv", Bytes, "text/csv");

        Assert.Equal("2027/a.csv", Assert.Single(await ListAsync(store)).Name);
        Assert.Equal(
            await ListAsync(store),
            await ListAsync(server.Open(new() { Prefix = $"{prefix}/" }))
        );
        Assert.Null(await store.OpenReadAsync("2027", 0, long.MaxValue, Ct));
        Assert.Null(await store.OpenReadAsync("2027", 0, 1, Ct));
        Assert.Equal(
            Bytes,
            await ReadAsync(server.Open(new() { Prefix = "" }), $"{prefix}2/b.csv")
        );
    }

    [FullRunFact]
    public async Task A_compressed_object_is_read_as_it_is_stored()
    {
        var setup = new ClientSetup();
        var store = await OpenAsync(setup);
        using var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
        {
            gzip.Write(Bytes);
        }

        var bytes = packed.ToArray();
        await server.PutAsync($"{setup.Prefix}/a", bytes, "text/csv; charset=utf-16", "gzip");
        await server.PutAsync($"{setup.Prefix}/plain", Bytes, "text/csv");

        Assert.Equal(bytes, await ReadAsync(store, "a"));
        foreach (var offset in new[] { 0, 5, bytes.Length })
        {
            var content = (await store.OpenReadAsync("a", offset, 1, Ct))!;
            await content.Stream.DisposeAsync();
            Assert.Equal(
                ("text/csv; charset=utf-16", "gzip"),
                (content.ContentType, content.ContentEncoding)
            );
        }

        var plain = (await store.OpenReadAsync("plain", 0, 1, Ct))!;
        await plain.Stream.DisposeAsync();
        Assert.Null(plain.ContentEncoding);
    }

    [FullRunFact]
    public async Task A_replaced_object_has_another_version()
    {
        var store = await OpenAsync(new());
        await store.WriteAsync("a", Bytes, Ct);
        var before = Assert.Single(await ListAsync(store));

        await store.WriteAsync("a", new byte[Bytes.Length], Ct);

        Assert.NotEqual(before.Version, Assert.Single(await ListAsync(store)).Version);
    }

    [FullRunFact]
    public async Task A_missing_bucket_is_not_taken_for_a_missing_object()
    {
        var store = await OpenAsync(new() { Bucket = "misspelled" });

        // SeaweedFS would create the bucket for a write.
        foreach (var call in CallsOf(store).Skip(1))
        {
            await FailsAsync(call, StorageError.Failed, "'misspelled'", "404", "correct its name");
        }
    }

    [FullRunFact]
    public async Task Wrong_credentials_fail_each_call()
    {
        foreach (var call in CallsOf(await OpenAsync(new() { HasWrongSecret = true })))
        {
            await FailsAsync(call, StorageError.Failed, "'tests'", "403", "credentials");
        }
    }

    [FullRunFact]
    public async Task A_write_whose_answer_is_lost_is_repeated_whole()
    {
        var proxy = new Proxy(async request =>
        {
            var response = await request.ForwardAsync();
            return request.Number == 1 ? await Proxy.Error(500, "InternalError") : response;
        });
        var store = await OpenAsync(new() { Proxy = proxy });

        await store.WriteAsync("a", Bytes, Ct);

        Assert.Equal(2, proxy.Count);
        Assert.Equal(Bytes, await ReadAsync(store, "a"));
    }

    [FullRunFact]
    public async Task A_write_that_is_damaged_on_its_way_stores_nothing()
    {
        var proxy = new Proxy(request =>
        {
            var damaged = new ByteArrayContent(new byte[Bytes.Length]);
            foreach (var (name, values) in request.Message.Content!.Headers)
            {
                damaged.Headers.TryAddWithoutValidation(name, values);
            }

            request.Message.Content = damaged;
            return request.ForwardAsync();
        });
        var setup = new ClientSetup();
        var store = await OpenAsync(setup with { Proxy = proxy, Retries = 0 });

        await FailsAsync(CallsOf(store)[0], StorageError.Unavailable, "400");

        Assert.Empty(await ListAsync(server.Open(setup)));
    }

    [FullRunTheory]
    [InlineData(false, 0)]
    [InlineData(false, 10)]
    [InlineData(true, 0)]
    public async Task A_cut_body_throws_and_never_continues_in_another_version(
        bool isQuiet,
        int offset
    )
    {
        var setup = new ClientSetup();
        var direct = await OpenAsync(setup);
        await direct.WriteAsync("a", Bytes, Ct);
        var proxy = new Proxy(async request =>
        {
            var response = await request.ForwardAsync();
            return request.Number == 1 ? await Proxy.CutAsync(response, isQuiet) : response;
        });
        var store = server.Open(setup with { Proxy = proxy });
        await using var body = (await store.OpenReadAsync("a", offset, long.MaxValue, Ct))!.Stream;
        await direct.WriteAsync("a", new byte[Bytes.Length], Ct);
        using var received = new MemoryStream();

        var error = await Assert.ThrowsAsync<IOException>(() => body.CopyToAsync(received, Ct));

        Assert.Contains($"'{setup.Prefix}/a'", error.Message, StringComparison.Ordinal);
        Assert.Equal(Bytes[offset..][..((Bytes.Length - offset) / 2)], received.ToArray());
        await Assert.ThrowsAsync<IOException>(() => body.CopyToAsync(received, Ct));
    }

    [FullRunFact]
    public async Task An_answer_that_ignores_the_range_is_refused()
    {
        var setup = new ClientSetup();
        await (await OpenAsync(setup)).WriteAsync("a", Bytes, Ct);
        var proxy = new Proxy(async request =>
        {
            var response = await request.ForwardAsync();
            response.StatusCode = HttpStatusCode.OK;
            response.Content = new ByteArrayContent(Bytes)
            {
                Headers = { ContentLength = Bytes.Length },
            };
            return response;
        });
        var store = server.Open(setup with { Proxy = proxy });

        await FailsAsync(
            () => store.OpenReadAsync("a", 1, 5, Ct).AsTask(),
            StorageError.Failed,
            "'Range'"
        );
    }

    [Theory]
    [InlineData(500, "InternalError", StorageError.Unavailable, "Try again")]
    [InlineData(503, "SlowDown", StorageError.Unavailable, "Try again")]
    [InlineData(429, "TooManyRequests", StorageError.Unavailable, "Try again")]
    [InlineData(403, "AccessDenied", StorageError.Failed, "store of objects")]
    [InlineData(404, "NoSuchPage", StorageError.Failed, "endpoint")]
    [InlineData(501, "NotImplemented", StorageError.Failed, "endpoint")]
    public async Task An_error_of_the_service_is_classified_and_not_quoted(
        int status,
        string code,
        StorageError expected,
        string fix
    )
    {
        var proxy = new Proxy(_ => Proxy.Error(status, code, $"Signed with {server.Secret}"));

        foreach (var call in CallsOf(server.Open(new() { Proxy = proxy, Retries = 0 })))
        {
            await FailsAsync(call, expected, "'tests'", $"{status} {code}", fix);
        }
    }

    [Fact]
    public async Task A_server_that_cannot_be_reached_is_unavailable()
    {
        var proxy = new Proxy(_ => throw new HttpRequestException("Connection refused"));

        foreach (var call in CallsOf(server.Open(new() { Proxy = proxy, Retries = 0 })))
        {
            await FailsAsync(call, StorageError.Unavailable, "'tests'", "Connection refused");
        }
    }

    [Fact]
    public async Task A_server_that_does_not_answer_is_unavailable_after_the_timeout()
    {
        var time = new FakeTimeProvider();
        var store = OpenSilent(() => time.Advance(Bucket.AnswerTimeout));
        store.Time = time;

        foreach (var call in CallsOf(store))
        {
            await FailsAsync(call, StorageError.Unavailable, "within 5 minutes");
        }
    }

    [Fact]
    public async Task A_cancelled_call_ends_without_an_answer()
    {
        for (var i = 0; i < 4; i++)
        {
            using var cancel = new CancellationTokenSource();
            var call = CallsOf(OpenSilent(cancel.Cancel), ct: cancel.Token)[i];

            var error = await Assert.ThrowsAnyAsync<OperationCanceledException>(call);

            Assert.Equal(cancel.Token, error.CancellationToken);
        }
    }

    [Theory]
    [InlineData("../other/a")]
    [InlineData("a/./b")]
    [InlineData(@"..\other")]
    [InlineData("/a")]
    public async Task A_name_that_could_leave_the_prefix_is_refused_without_a_request(string name)
    {
        var proxy = new Proxy(_ => Proxy.Error(500, "InternalError"));

        foreach (var call in CallsOf(server.Open(new() { Proxy = proxy }), name))
        {
            await FailsAsync(call, StorageError.Failed, name, "Use another name");
        }

        Assert.Equal(0, proxy.Count);
        Assert.Throws<ArgumentException>("prefix", () => server.Open(new() { Prefix = name }));
    }

    [Fact]
    public void Two_buckets_cannot_have_the_same_name() =>
        new ServiceCollection().AddWaverless(waverless =>
        {
            server.Add(waverless, "a", new());
            server.Add(waverless, "b", new());
            Assert.Throws<ArgumentException>("name", () => server.Add(waverless, "a", new()));
        });

    protected static async Task<List<ObjectEntry>> ListAsync(IObjectStore store) =>
        await store.ListAsync("", Ct).ToListAsync(Ct);

    protected static async Task<byte[]> ReadAsync(IObjectStore store, string name, long offset = 0)
    {
        await using var body = (await store.OpenReadAsync(name, offset, long.MaxValue, Ct))!.Stream;
        using var bytes = new MemoryStream();
        await body.CopyToAsync(bytes, Ct);
        return bytes.ToArray();
    }

    protected async Task<IObjectStore> OpenAsync(ClientSetup setup)
    {
        await server.StartAsync();
        return server.Open(setup);
    }

    protected async Task FailsAsync(Func<Task> call, StorageError expected, params string[] texts)
    {
        var error = await Assert.ThrowsAsync<StorageException>(call);
        Assert.True(error.Error == expected, $"Expected {expected}: {error}");
        Assert.All(texts, text => Assert.Contains(text, error.Message, StringComparison.Ordinal));
        Assert.DoesNotContain(server.Secret, error.ToString(), StringComparison.Ordinal);
    }

    private static Func<Task>[] CallsOf(
        IObjectStore store,
        string name = "a",
        CancellationToken ct = default
    ) =>
        [
            () => store.WriteAsync(name, Bytes, ct).AsTask(),
            () => store.OpenReadAsync(name, 0, 0, ct).AsTask(),
            () => store.DeleteAsync(name, ct).AsTask(),
            () => store.ListAsync(name, ct).ToListAsync(ct).AsTask(),
        ];

    private Bucket OpenSilent(Action whileWaiting)
    {
        var proxy = new Proxy(request =>
        {
            whileWaiting();
            return new TaskCompletionSource<HttpResponseMessage>().Task.WaitAsync(request.Ct);
        });
        return (Bucket)server.Open(new() { Proxy = proxy });
    }
}
