using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Mvc;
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
    [InlineData("?source=a", 1, null, HttpStatusCode.BadRequest)]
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
    public async Task The_files_of_a_form_are_joined_with_the_parameters_of_the_query()
    {
        await using var node = await WebNode.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "app/map",
                    (string part, string source) => Tag(part, source),
                    f => f.Post().SplitsInput(size: 30, contentType: "text/csv")
                )
                .AddFunction(
                    "app/reduce",
                    (string share, int min) => Join(share, min),
                    f => f.GathersFrom("map", shares: 1, output: "all_{run}_{share}")
                )
        );
        using var form = new MultipartFormDataContent
        {
            {
                new StringContent("\uFEFFid,name\r\n1,Zoë\r\n2,Bo", Encoding.Unicode),
                "people",
                "p"
            },
            { Compress("total,id\n5,1\n70,2\n80,1\n90,3\n1,2\n2,2\n60,1\n"), "orders", "o" },
        };

        using var response = await node.Client.PostAsync(
            "/app/map?run=a&min=50&part=x&wait=cascade",
            form,
            Ct
        );

        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(Ct));
        var store = node.Services.GetRequiredKeyedService<IKvStore>("app");
        Assert.Equal("Zoë\t80\nZoë\t60\nBo\t70\n", await store.GetTextAsync("all_a_0", Ct));

        static string Tag(string part, string source)
        {
            var rows = part.TrimEnd().Split('\n').Select(line => line.Split(',')).ToList();
            var id = Array.IndexOf(rows[0], "id");
            return string.Concat(
                rows.Skip(1).Select(row => $"{row[id]}\t{source}\t{row[1 - id]}\n")
            );
        }

        static string Join(string share, int min)
        {
            var rows = share.TrimEnd().Split('\n').Select(line => line.Split('\t')).ToList();
            return string.Concat(
                from person in rows.Where(row => row[1] == "people")
                join order in rows.Where(row => row[1] == "orders") on person[0] equals order[0]
                where int.Parse(order[2], CultureInfo.InvariantCulture) >= min
                select $"{person[2]}\t{order[2]}\n"
            );
        }
    }

    [Theory]
    [InlineData("name=min\r\n\r\n5\r\n--b--\r\n", "is not a named file")]
    [InlineData("name=a; filename=a\r\n\r\none\n", "The input was cut")]
    public async Task A_form_with_a_plain_field_or_without_its_end_fails_the_run(
        string rest,
        string reason
    )
    {
        await using var node = await StartAsync();
        using var form = new StringContent($"--b\r\nContent-Disposition: form-data; {rest}");
        form.Headers.ContentType = MediaTypeHeaderValue.Parse("multipart/form-data; boundary=b");

        using var response = await node.Client.PostAsync("/app/map?run=a", form, Ct);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains(reason, (await WaitAsync(node, "a")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_that_states_the_declared_encoding_is_decompressed_once()
    {
        await using var node = await StartAsync(contentEncoding: "gzip");
        using var stated = Compress(Lines);
        using var plain = Compress(Lines);
        plain.Headers.ContentEncoding.Clear();

        foreach (var body in (HttpContent[])[stated, plain])
        {
            using var response = await node.Client.PostAsync("/app/map?wait=cascade", body, Ct);

            var run = (await response.Content.ReadFromJsonAsync<SplitRun>(Ct))!;
            Assert.Equal((SplitRunState.Succeeded, Lines.Length), (run.State, run.InputBytes));
        }
    }

    [Fact]
    public async Task Input_that_is_not_UTF8_is_refused_and_fails_its_run()
    {
        await using var node = await StartAsync();
        using var latin = new ByteArrayContent(Encoding.Latin1.GetBytes("café\n"));

        using var response = await node.Client.PostAsync("/app/map?run=a", latin, Ct);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        var run = await WaitAsync(node, "a");
        Assert.Contains("not valid UTF-8 in line 1 (byte 3)", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_parameter_that_no_part_can_get_stops_the_start()
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(() =>
            WebNode.StartAsync(waverless =>
                waverless.AddFunction(
                    "app/map",
                    (byte[] part, [FromHeader] int min = 1) => { },
                    f => f.Post().SplitsInput()
                )
            )
        );

        Assert.Contains("cannot get 'min'", error.Message, StringComparison.Ordinal);
    }

    private static Task<WebNode> StartAsync(string? contentEncoding = null) =>
        WebNode.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "app/map",
                    (string part) => part,
                    f =>
                        f.Post()
                            .Body(1_000)
                            .SplitsInput(
                                size: 1_000,
                                inputMax: InputMax,
                                contentEncoding: contentEncoding
                            )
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
