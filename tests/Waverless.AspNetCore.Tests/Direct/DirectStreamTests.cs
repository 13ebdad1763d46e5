using System.Globalization;
using System.Net;
using System.Net.WebSockets;
using System.Text;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Direct;

/// <summary>Bodies that are forwarded while they are still being sent.</summary>
[Collection(AloneInProcess.Name)]
public sealed class DirectStreamTests(DirectNode direct) : IClassFixture<DirectNode>
{
    private const int Length = 64 << 20;
    private const int BufferedMax = 16 << 10;

    private HttpClient Client => direct.Client;

    [Fact]
    public async Task Server_sent_events_are_forwarded_without_buffering()
    {
        using var response = await DirectNode.OpenAsync(direct.Node, "/tested/events");
        using var events = new StreamReader(await response.Content.ReadAsStreamAsync());

        // The app sends each event only after the previous one was received here.
        for (var number = 1; number <= 3; number++)
        {
            await NextAsync();
            Assert.Equal($"data: {number}", await events.ReadLineAsync());
            Assert.Equal("", await events.ReadLineAsync());
        }
    }

    [Fact]
    public async Task An_upload_reaches_the_app_before_the_client_finishes_sending()
    {
        using var first = new SemaphoreSlim(0);
        using var content = new SlowContent(1 << 20, first.WaitAsync);
        var responding = Client.PostAsync("/tested/upload", content);

        // The proxy's connection may keep up to one buffer of data until more follows.
        await Eventually.HoldsAsync(async () =>
        {
            if (await UploadedAsync() >= (1 << 20) - BufferedMax)
            {
                return true;
            }

            Assert.False(responding.IsCompleted);
            return false;
        });

        first.Release();
        using var response = await responding;
        Assert.Equal($"{2 << 20}", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Long_bodies_are_not_kept_in_memory()
    {
        var before = GC.GetTotalAllocatedBytes();
        using var content = new SlowContent(Length / 2, () => Task.CompletedTask);
        using var sent = await Client.PostAsync("/tested/upload", content);
        var got = 0L;
        await using var body = await Client.GetStreamAsync($"/tested/download?bytes={Length}");
        var buffer = new byte[64 << 10];
        for (int read; (read = await body.ReadAsync(buffer)) > 0; )
        {
            got += read;
        }

        // This process contains both the node and the caller.
        Assert.Equal(Length.ToString(CultureInfo.InvariantCulture), await TextOf(sent));
        Assert.Equal(Length, got);
        Assert.InRange(GC.GetTotalAllocatedBytes() - before, 0, Length / 2);
    }

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task A_websocket_carries_messages_in_both_directions(string version)
    {
        using var handler = new SocketsHttpHandler();
        using var invoker = new HttpMessageInvoker(handler);
        using var socket = new ClientWebSocket();
        socket.Options.HttpVersion = Version.Parse(version);
        socket.Options.HttpVersionPolicy = HttpVersionPolicy.RequestVersionExact;
        var at = version == "2.0" ? direct.Node.Http2Address : direct.Node.Address;
        var url = new UriBuilder(at) { Scheme = "ws", Path = "/tested/socket" }.Uri;
        await socket.ConnectAsync(url, invoker, default);
        var buffer = new byte[100];

        foreach (var word in new[] { "one", "two" })
        {
            await socket.SendAsync(
                Encoding.UTF8.GetBytes(word),
                WebSocketMessageType.Text,
                endOfMessage: true,
                default
            );
            var read = await socket.ReceiveAsync(buffer, default);
            Assert.Equal(word, Encoding.UTF8.GetString(buffer, 0, read.Count));
        }

        await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, default);
        Assert.Equal("bye", socket.CloseStatusDescription);
    }

    private async Task<long> UploadedAsync() =>
        long.Parse(await Client.GetStringAsync("/tested/uploaded"), CultureInfo.InvariantCulture);

    private async Task NextAsync() =>
        (await Client.PostAsync("/tested/next", null)).EnsureSuccessStatusCode();

    private static Task<string> TextOf(HttpResponseMessage response) =>
        response.Content.ReadAsStringAsync();

    /// <summary>Content that waits for a task between its two halves.</summary>
    private sealed class SlowContent(int half, Func<Task> between) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context
        )
        {
            await WriteAsync(stream);
            await stream.FlushAsync();
            await between();
            await WriteAsync(stream);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        private async Task WriteAsync(Stream stream)
        {
            var buffer = new byte[64 << 10];
            for (var left = half; left > 0; left -= buffer.Length)
            {
                await stream.WriteAsync(buffer.AsMemory(0, Math.Min(left, buffer.Length)));
            }
        }
    }
}
