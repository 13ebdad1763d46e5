using System.IO.Compression;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Kv;
using Waverless.Splitting;

namespace Waverless.AspNetCore.Functions;

/// <summary>Requests to a function that splits its input.</summary>
public sealed class UploadTests
{
    private const int InputMax = 100_000;

    private static readonly string Lines = string.Concat(
        Enumerable.Range(0, 10_000).Select(number => $"{number}\n")
    );

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_body_above_the_limit_of_one_invocation_is_split(bool isCompressed)
    {
        await using var node = await StartAsync();
        using var body = isCompressed ? Compress(Lines) : new StringContent(Lines);

        using var response = await node.Client.PostAsync("/app/map?run=a&wait=cascade", body, Ct);
        var run = (await response.Content.ReadFromJsonAsync<SplitRun>(Ct))!;

        Assert.Equal(
            (HttpStatusCode.OK, SplitRunState.Succeeded),
            (response.StatusCode, run.State)
        );
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        Assert.Equal(Lines, await store.GetTextAsync(Assert.Single(run.Outputs), Ct));
    }

    [Fact]
    public async Task An_upload_without_a_name_is_accepted_with_a_generated_name()
    {
        await using var node = await StartAsync();

        using var response = await node.Client.PostAsync(
            "/app/map",
            new StringContent("one\n"),
            Ct
        );
        var accepted = (await response.Content.ReadFromJsonAsync<SplitRun>(Ct))!;

        Assert.Equal((HttpStatusCode.Accepted, 4), (response.StatusCode, accepted.InputBytes));
        Assert.Equal(SplitRunState.Succeeded, (await WaitAsync(node, accepted.Name)).State);
    }

    [Fact]
    public async Task A_client_that_disconnects_fails_its_run()
    {
        await using var node = await StartAsync();
        var runs = node.Services.GetRequiredService<ISplitRuns>();

        using (var client = new TcpClient())
        {
            await client.ConnectAsync(node.Address.Host, node.Address.Port, Ct);
            var head =
                $"POST /app/map?run=a HTTP/1.1\r\nHost: localhost\r\nContent-Length: {InputMax}\r\n\r\n";
            await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes(head + Lines), Ct);
            await Eventually.HoldsAsync(async () =>
                await runs.GetAsync("app/map", "a", Ct) is { Stages: [{ Done: > 0 }, _] }
            );
        }

        var run = await WaitAsync(node, "a");
        Assert.Equal(SplitRunState.Failed, run.State);
        Assert.StartsWith("The input was cut", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("?run=a_b", 1, null, HttpStatusCode.BadRequest)]
    [InlineData("?min=5", 1, null, HttpStatusCode.BadRequest)]
    [InlineData("", InputMax + 1, null, HttpStatusCode.RequestEntityTooLarge)]
    [InlineData("", 1, "once", HttpStatusCode.BadRequest)]
    public async Task An_upload_that_cannot_be_split_starts_no_run(
        string query,
        int bytes,
        string? idempotencyKey,
        HttpStatusCode status
    )
    {
        await using var node = await StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/app/map{query}")
        {
            Content = new ByteArrayContent(new byte[bytes]),
        };
        if (idempotencyKey is not null)
        {
            request.Headers.Add("Idempotency-Key", idempotencyKey);
        }

        using var response = await node.Client.SendAsync(request, Ct);

        Assert.Equal(status, response.StatusCode);
        Assert.Empty(
            await node
                .Services.GetRequiredService<ISplitRuns>()
                .ListAsync("app/map", Ct)
                .ToListAsync(Ct)
        );
    }

    [Fact]
    public async Task A_form_is_refused()
    {
        await using var node = await StartAsync();
        using var form = new MultipartFormDataContent { { new StringContent("a\n"), "file", "a" } };

        using var response = await node.Client.PostAsync("/app/map", form, Ct);

        Assert.Contains("takes no form", await response.Content.ReadAsStringAsync(Ct));
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task Input_that_is_not_UTF8_fails_the_run_of_a_function_that_takes_text()
    {
        await using var node = await StartAsync();
        using var latin = new ByteArrayContent(Encoding.Latin1.GetBytes("café\n"));

        using var response = await node.Client.PostAsync("/app/map?wait=cascade", latin, Ct);

        Assert.Equal(HttpStatusCode.InternalServerError, response.StatusCode);
        var run = (await response.Content.ReadFromJsonAsync<SplitRun>(Ct))!;
        Assert.Contains("not valid UTF-8", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_parameter_that_no_part_can_get_stops_the_start()
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(() =>
            WebNode.StartAsync(waverless =>
                waverless.AddFunction(
                    "app/map",
                    (byte[] part, int min = 1) => { },
                    f => f.Post().SplitsInput()
                )
            )
        );

        Assert.Contains("cannot get 'min'", error.Message, StringComparison.Ordinal);
    }

    private static Task<WebNode> StartAsync() =>
        WebNode.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "app/map",
                    (string part) => part,
                    f => f.Post().Body(1_000).SplitsInput(size: 1_000, inputMax: InputMax)
                )
                .AddFunction(
                    "app/reduce",
                    (byte[] share) => share,
                    f => f.GathersFrom("map", shares: 1, output: "all_{run}_{share}")
                )
        );

    private static ValueTask<SplitRun> WaitAsync(WebNode node, string name) =>
        node.Services.GetRequiredService<ISplitRuns>().WaitAsync("app/map", name, Ct);

    private static ByteArrayContent Compress(string text)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
        {
            gzip.Write(Encoding.UTF8.GetBytes(text));
        }

        return new(packed.ToArray()) { Headers = { { "Content-Encoding", "gzip" } } };
    }
}
