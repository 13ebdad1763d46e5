using System.Net.Sockets;
using System.Text;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Guests;

/// <summary>The check of the log fails these tests if Kestrel reports a read that is in progress.</summary>
public sealed class BrokenUploadTests
{
    private const string Manifest = """
        fns:
          held: {http.post: {call: indirect}}
          streamed: {http.post: {stream: true}}
          brief: {http.post: {call: indirect}, limits: {timeout: 100ms}}
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_connection_that_is_reset_during_an_upload_stores_nothing_and_logs_no_error()
    {
        const string Key = "/_waverless/api/v1/kv/app/value?key=k";
        await using var node = await WebGuest.StartAsync(Manifest);
        (string, string)[] requests =
        [
            ("POST /app/held?echo", "Accept: */*"),
            ("POST /app/held?echo", "Prefer: respond-async"),
            ("POST /app/held?echo", "Content-Encoding: gzip"),
            ("POST /app/streamed?echo", "Accept: */*"),
            ("POST /_waverless/api/v1/functions/app/held/invoke", "Accept: */*"),
            ("POST /appmgmt/upload_app", "Content-Type: multipart/form-data; boundary=b"),
            ($"PUT {Key}", "Accept: */*"),
        ];

        foreach (var (line, header) in requests)
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);

            // Kestrel asks for the body when the first read begins.
            Assert.Equal(
                "100",
                await BeginAsync(socket, node, line, $"{header}\r\nExpect: 100-continue")
            );
            socket.Close(timeout: 0);
        }

        Assert.Equal("404", await node.Client.AskAsync($"GET {Key}"));
    }

    [Fact]
    public async Task An_upload_that_stalls_times_out_and_logs_no_error()
    {
        await using var node = await WebGuest.StartAsync(Manifest);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);

        Assert.Equal("504", await BeginAsync(socket, node, "POST /app/brief?echo", "Accept: */*"));
    }

    /// <summary>Sends the head of a request, and returns the first status.</summary>
    private static async Task<string> BeginAsync(
        Socket socket,
        WebNode node,
        string line,
        string headers
    )
    {
        await socket.ConnectAsync(node.Address.Host, node.Address.Port, Ct);
        var head =
            $"{line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100000\r\n{headers}\r\n\r\n";
        await socket.SendAsync(Encoding.ASCII.GetBytes(head), Ct);
        using var reader = new StreamReader(new NetworkStream(socket));
        return (await reader.ReadLineAsync(Ct))!.Split(' ')[1];
    }
}
