using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using Waverless.Processes.Original.Wire;

namespace Waverless.Processes.Original;

/// <summary>Implements the protocol of the original Java library.</summary>
internal sealed class OriginalClient : IDisposable
{
    private readonly Socket _socket = new(
        AddressFamily.Unix,
        SocketType.Stream,
        ProtocolType.Unspecified
    );
    private int _lastTask;

    /// <summary>Connects and sends the first frame.</summary>
    public static async Task<OriginalClient> StartAsync(string path, string app = "tested")
    {
        var client = new OriginalClient();
        await client._socket.ConnectAsync(new UnixDomainSocketEndPoint(path));
        var body = new AppStarted { Appid = app, Pid = 7 }.ToByteArray();
        var length = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(length, body.Length);
        await client.SendAsync([.. length, .. body]);
        return client;
    }

    public async Task SendAsync(byte[] bytes) => await _socket.SendAsync(bytes);

    public static byte[] Bytes(byte kind, int task, IMessage message)
    {
        var body = message.ToByteArray();
        var header = new byte[9];
        BinaryPrimitives.WriteInt32BigEndian(header, body.Length);
        header[4] = kind;
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(5), task);
        return [.. header, .. body];
    }

    /// <summary>Returns the next call.</summary>
    public async Task<(int Task, FuncCallReq Call)> CalledAsync()
    {
        var (kind, task, body) = await ReadAsync();
        Assert.Equal(2, kind);
        return (task, FuncCallReq.Parser.ParseFrom(body));
    }

    public Task RespondAsync(int task, string json) =>
        SendAsync(Bytes(3, task, new FuncCallResp { RetStr = json }));

    /// <summary>Sends a key request without waiting for its answer.</summary>
    public async Task<int> RequestAsync(KvRequest request)
    {
        await SendAsync(Bytes(5, ++_lastTask, request));
        return _lastTask;
    }

    /// <summary>Sends a key request and returns its answer.</summary>
    public async Task<KvResponse> AskAsync(KvRequest request)
    {
        var asked = await RequestAsync(request);
        var (kind, task, body) = await ReadAsync();
        Assert.Equal((6, asked), (kind, task));
        return KvResponse.Parser.ParseFrom(body);
    }

    /// <summary>Returns the next frame without decoding its body.</summary>
    public async Task<(int Kind, int Task, byte[] Body)> ReadAsync()
    {
        var header = await ReadAsync(10);
        var body = await ReadAsync(BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(2)));
        var kind = BinaryPrimitives.ReadInt16BigEndian(header);
        return (kind, BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(6)), body);
    }

    /// <summary>Reads until the node has closed the connection.</summary>
    public async Task EndAsync()
    {
        var buffer = new byte[1024];
        try
        {
            while (await _socket.ReceiveAsync(buffer) > 0) { }
        }
        catch (SocketException)
        {
            // The node closed the connection before it had read all data.
        }
    }

    public void Dispose() => _socket.Dispose();

    private async Task<byte[]> ReadAsync(int count)
    {
        using var stream = new NetworkStream(_socket, ownsSocket: false);
        var bytes = new byte[count];
        await stream.ReadExactlyAsync(bytes);
        return bytes;
    }
}
