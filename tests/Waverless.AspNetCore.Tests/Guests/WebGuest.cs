using System.IO.Compression;
using System.Net;
using System.Text;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Guests;

/// <summary>Deploys and calls the guests in <c>tests/guests/web</c>, whose query is a script.</summary>
internal static class WebGuest
{
    public static async Task<WebNode> StartAsync(string manifest, string module = "command")
    {
        var node = await WebNode.StartAsync(_ => { });
        await node.Client.DeployAsync(manifest, module);
        return node;
    }

    public static async Task DeployAsync(
        this HttpClient client,
        string manifest,
        string module = "command"
    )
    {
        using var response = await client.UploadAsync(manifest, module);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    public static async Task<HttpResponseMessage> UploadAsync(
        this HttpClient client,
        string manifest,
        string module
    )
    {
        using var bytes = new MemoryStream();
        await using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create))
        {
            await zip.CreateEntryFromFileAsync(
                Path.Combine(AppContext.BaseDirectory, "guests", $"{module}.wasm"),
                "app.wasm"
            );
            await using var entry = await zip.CreateEntry("app.yaml").OpenAsync();
            await entry.WriteAsync(Encoding.UTF8.GetBytes(manifest));
        }

        using var form = Zip.Form(("app", bytes.ToArray()));
        return await client.PostAsync("appmgmt/upload_app", form);
    }

    /// <summary>Waits for an entry in the history and returns its path.</summary>
    public static Task<string> FindInvocationAsync(this HttpClient client) =>
        Eventually.FindAsync(async () =>
        {
            const string Api = "/_waverless/api/v1/invocations";
            using var response = await client.GetAsync(Api);
            var list = (await response.JsonAsync()).GetProperty("invocations");
            return list.GetArrayLength() == 0 ? null : $"{Api}/{list[0].GetProperty("id")}";
        });

    /// <summary>Sends a target as it is written, and returns when the head has arrived.</summary>
    public static async Task<HttpResponseMessage> CallAsync(
        this HttpClient client,
        string line,
        byte[]? body = null,
        params (string Name, string Value)[] headers
    )
    {
        var parts = line.Split(' ');
        var url = new Uri(
            client.BaseAddress!.GetLeftPart(UriPartial.Authority) + parts[1],
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), url);
        request.Content = body is null ? null : new ByteArrayContent(body);
        foreach (var (name, value) in headers)
        {
            Assert.True(
                request.Headers.TryAddWithoutValidation(name, value)
                    || request.Content!.Headers.TryAddWithoutValidation(name, value)
            );
        }

        return await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>Returns the body if the status is 200, or else the status.</summary>
    public static async Task<string> AskAsync(
        this HttpClient client,
        string line,
        byte[]? body = null,
        params (string Name, string Value)[] headers
    )
    {
        using var response = await client.CallAsync(line, body, headers);
        return response.StatusCode == HttpStatusCode.OK
            ? await response.Content.ReadAsStringAsync()
            : $"{(int)response.StatusCode}";
    }
}
