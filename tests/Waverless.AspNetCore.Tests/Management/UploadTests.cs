using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management;

public sealed class UploadTests(SharedNodes nodes) : IClassFixture<SharedNodes>
{
    private const string Path = "/appmgmt/upload_app";

    [Fact]
    public async Task An_upload_deploys_its_apps_and_returns_their_versions()
    {
        await using var node = await NodeAsync();

        var response = await node.Client.PostAsync(
            Path,
            Zip.Form(("one", Zip.App("first")), ("two", Zip.App("second")))
        );

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        var apps = (await response.JsonAsync()).GetProperty("apps").EnumerateArray().ToList();
        Assert.Equal(["one", "two"], apps.Select(app => app.GetProperty("app").GetString()));
        Assert.All(apps, app => Assert.Equal(64, app.GetProperty("version").GetString()!.Length));
        Assert.Equal("first", await node.Client.GetStringAsync("/one/version"));
        Assert.Equal("second", await node.Client.GetStringAsync("/two/version"));
    }

    [Fact]
    public async Task An_upload_replaces_the_previous_version()
    {
        await using var node = await NodeAsync();

        var first = await UploadAsync(node, Zip.App("first"));
        var second = await UploadAsync(node, Zip.App("second"));

        Assert.NotEqual(await VersionAsync(first), await VersionAsync(second));
        Assert.Equal("second", await node.Client.GetStringAsync("/app/version"));
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_truncated_zip_is_refused_and_the_running_version_stays()
    {
        await using var node = await NodeAsync();
        await UploadAsync(node, Zip.App("running"));
        var whole = Zip.App("broken");

        for (var length = 0; length < whole.Length; length += 7)
        {
            var response = await UploadAsync(node, whole[..length]);
            var problem = await response.ProblemAsync(400, "package_invalid");
            Assert.Equal("app", problem.GetProperty("app").GetString());
        }

        Assert.Equal("running", await node.Client.GetStringAsync("/app/version"));
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task Every_reason_of_a_rejection_is_named()
    {
        await using var node = await NodeAsync();
        await UploadAsync(node, Zip.App("running"));

        var response = await UploadAsync(node, Zip.App("bad code"));

        var problem = await response.ProblemAsync(422, "artifact_invalid");
        Assert.Equal(
            ["The jar is bad.", "It is very bad."],
            problem.GetProperty("reasons").EnumerateArray().Select(reason => reason.GetString())
        );
        Assert.Equal("running", await node.Client.GetStringAsync("/app/version"));
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task Each_manifest_error_is_listed_with_its_location()
    {
        await using var node = await NodeAsync();

        var response = await UploadAsync(
            node,
            Zip.App("x", "fns:\n  f:\n    http.fly: {}\n    colour: red\n")
        );

        var problem = await response.ProblemAsync(422, "manifest_invalid");
        var reasons = problem.GetProperty("reasons").EnumerateArray().ToList();
        Assert.Equal(2, reasons.Count);
        Assert.Contains("app.yaml", reasons[0].GetString(), StringComparison.Ordinal);
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_package_without_a_matching_runtime_returns_422()
    {
        await using var node = await NodeAsync();

        var response = await UploadAsync(node, Zip.Of(("app.yaml", Zip.Manifest)));

        await response.ProblemAsync(422, "runtime_missing");
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_reserved_name_is_refused()
    {
        await using var node = await NodeAsync();

        var response = await node.Client.PostAsync(Path, Zip.Form(("metrics", Zip.App("x"))));

        await response.ProblemAsync(400, "package_invalid");
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task An_upload_with_an_unreadable_package_deploys_none_of_its_apps()
    {
        await using var node = await NodeAsync();

        var response = await node.Client.PostAsync(
            Path,
            Zip.Form(("one", Zip.App("first")), ("two", [1, 2, 3]))
        );

        await response.ProblemAsync(400, "package_invalid");
        Assert.Equal(
            HttpStatusCode.NotFound,
            (await node.Client.GetAsync("/one/version")).StatusCode
        );
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_rejected_upload_lists_the_apps_deployed_before_the_failure()
    {
        await using var node = await NodeAsync();

        var response = await node.Client.PostAsync(
            Path,
            Zip.Form(("one", Zip.App("first")), ("two", Zip.App("bad")), ("three", Zip.App("x")))
        );

        var problem = await response.ProblemAsync(422, "artifact_invalid");
        Assert.Equal("one", problem.GetProperty("deployed").EnumerateArray().Single().GetString());
        Assert.Equal("first", await node.Client.GetStringAsync("/one/version"));
        Assert.Equal(
            HttpStatusCode.NotFound,
            (await node.Client.GetAsync("/three/version")).StatusCode
        );
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task An_upload_above_the_limit_returns_413_with_or_without_a_content_length()
    {
        await using var node = await NodeAsync(http => http.UploadBytesMax = 10_000);
        using var form = Zip.Form(("app", new byte[20_000]));
        var bytes = await form.ReadAsByteArrayAsync();

        foreach (var chunked in new[] { false, true })
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, Path)
            {
                Content = new ByteArrayContent(bytes),
            };
            request.Content.Headers.ContentType = form.Headers.ContentType;
            request.Headers.TransferEncodingChunked = chunked;
            await (await node.Client.SendAsync(request)).ProblemAsync(413, "payload_too_large");
        }
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_zip_above_the_archive_limit_returns_413()
    {
        await using var node = await NodeAsync(http =>
            http.Packages = new() { ArchiveBytesMax = 100 }
        );

        var response = await UploadAsync(node, Zip.App("first"));

        await response.ProblemAsync(413, "package_too_large");
    }

    [Theory]
    [InlineData("--b\r\n")]
    [InlineData("--b\r\nContent-Disposition: form-data; name=\"app\"\r\n\r\nhalf a zip")]
    [InlineData("--b\r\nContent-Disposition: form-data\r\n\r\nx\r\n--b--\r\n")]
    [InlineData("--b\r\nContent-Disposition: form-data; name=\"\"\r\n\r\nx\r\n--b--\r\n")]
    [InlineData("--b\r\nno header at all\r\n\r\nx\r\n--b--\r\n")]
    [InlineData("--b\r\n\r\nx\r\n--b--\r\n")]
    [InlineData("--b--\r\n")]
    [InlineData("--other\r\n")]
    [InlineData("")]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_malformed_multipart_body_is_refused(string body)
    {
        var node = await nodes.GetAsync(() => NodeAsync());

        var response = await PostRawAsync(node, body, "multipart/form-data; boundary=b");

        await response.ProblemAsync(400, "upload_invalid");
    }

    [Theory]
    [InlineData("application/zip", 415, "not_multipart")]
    [InlineData("multipart/mixed; boundary=b", 415, "not_multipart")]
    [InlineData(null, 415, "not_multipart")]
    [InlineData("multipart/form-data", 400, "upload_invalid")]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task An_upload_that_is_not_multipart_form_data_returns_415(
        string? type,
        int status,
        string code
    )
    {
        var node = await nodes.GetAsync(() => NodeAsync());

        var response = await PostRawAsync(node, "--b--\r\n", type);

        await response.ProblemAsync(status, code);
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task The_same_app_twice_in_one_upload_is_refused()
    {
        await using var node = await NodeAsync();

        var response = await node.Client.PostAsync(
            Path,
            Zip.Form(("app", Zip.App("a")), ("app", Zip.App("b")))
        );

        await response.ProblemAsync(400, "upload_invalid");
    }

    [Fact]
    [ExpectsLog(LogId.ManagementRefused)]
    public async Task A_web_page_that_posts_a_form_to_localhost_deploys_nothing()
    {
        await using var node = await NodeAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, Path)
        {
            Content = Zip.Form(("app", Zip.App("evil"))),
        };
        request.Headers.Add("Origin", "https://evil.example");
        request.Headers.Add("Sec-Fetch-Site", "cross-site");
        request.Headers.Add("Sec-Fetch-Mode", "no-cors");

        var response = await node.Client.SendAsync(request);

        await response.ProblemAsync(403, "cross_site");
        Assert.Equal(
            HttpStatusCode.NotFound,
            (await node.Client.GetAsync("/app/version")).StatusCode
        );
    }

    [Fact]
    [ExpectsLog(LogId.ManagementRefused)]
    public async Task An_upload_with_a_DNS_rebinding_host_name_returns_403()
    {
        await using var node = await NodeAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, Path)
        {
            Content = Zip.Form(("app", Zip.App("evil"))),
        };
        request.Headers.Host = "rebound.example";

        await (await node.Client.SendAsync(request)).ProblemAsync(403, "host_refused");
    }

    [Fact]
    public async Task Uploads_return_404_when_management_is_not_mapped()
    {
        await using var node = await NodeAsync(http => http.MapManagement = false);

        var response = await UploadAsync(node, Zip.App("x"));

        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
    }

    [Fact]
    public async Task An_upload_above_the_concurrency_limit_returns_503()
    {
        await using var node = await NodeAsync(http => http.UploadsMax = 0);

        var response = await UploadAsync(node, Zip.App("x"));

        await response.ProblemAsync(503, "overloaded");
    }

    private static Task<WebNode> NodeAsync(Action<WaverlessHttpOptions>? http = null) =>
        WebNode.StartAsync(w => w.Services.AddSingleton<IFunctionRuntime, FakeJarRuntime>(), http);

    private static Task<HttpResponseMessage> UploadAsync(WebNode node, byte[] zip) =>
        node.Client.PostAsync(Path, Zip.Form(("app", zip)));

    private static async Task<string> VersionAsync(HttpResponseMessage response) =>
        (await response.JsonAsync()).GetProperty("apps")[0].GetProperty("version").GetString()!;

    private static Task<HttpResponseMessage> PostRawAsync(WebNode node, string body, string? type)
    {
        var content = new ByteArrayContent(Encoding.ASCII.GetBytes(body));
        content.Headers.ContentType = type is null ? null : MediaTypeHeaderValue.Parse(type);
        return node.Client.PostAsync(Path, content);
    }
}
