using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Support;

/// <summary>
/// An app whose process does nothing. The test connects instead of the process, and can send any
/// data.
/// </summary>
internal sealed class RawProcess : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-raw-").FullName;

    public ProcessNode Node { get; private set; } = null!;

    public static async Task<RawProcess> StartAsync(Action<ProcessOptions>? configure = null)
    {
        // The test acts as the process, and closes its connection before the node stops.
        NodeLog.Expect(LogId.ProcessEnded);
        var raw = new RawProcess();
        var script = $"""
            cd '{raw._folder}'
            printf '%s\n%s' "$WAVERLESS_SOCKET" "$WAVERLESS_SECRET" > new && mv new told
            exec sleep 600
            """;
        var package = ProcessPackage.OfScript(script, ProcessPackage.Manifest("echo"));
        raw.Node = await ProcessNode.StartAsync(
            package,
            options =>
            {
                // The process does not exit by itself.
                options.StopTimeout = TimeSpan.Zero;
                configure?.Invoke(options);
            }
        );
        return raw;
    }

    /// <summary>Returns the socket path and the secret that the process got.</summary>
    public async Task<(string Socket, string Secret)> ListenAsync()
    {
        var told = Path.Combine(_folder, "told");
        await Eventually.HoldsAsync(() => Task.FromResult(File.Exists(told)));
        var lines = await File.ReadAllLinesAsync(told);
        File.Delete(told);
        return (lines[0], lines[1]);
    }

    public static async Task<Socket> ConnectAsync(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path));
        return socket;
    }

    public static Frame Hello(string secret, string app = "tested", uint protocol = 1) =>
        new()
        {
            Hello = new Hello
            {
                App = app,
                Secret = secret,
                Protocol = protocol,
                Functions = { "echo" },
            },
        };

    public static byte[] Bytes(Frame frame)
    {
        var bytes = new byte[4 + frame.CalculateSize()];
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - 4);
        frame.WriteTo(bytes.AsSpan(4));
        return bytes;
    }

    /// <summary>Returns the next frame. Null if the node has closed the connection.</summary>
    public static async Task<Frame?> ReadAsync(Socket socket)
    {
        var length = new byte[4];
        return
            await ReadAsync(socket, length)
            && new byte[BinaryPrimitives.ReadInt32BigEndian(length)] is var body
            && await ReadAsync(socket, body)
            ? Frame.Parser.ParseFrom(body)
            : null;
    }

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<bool> ReadAsync(Socket socket, byte[] into)
    {
        try
        {
            for (var at = 0; at < into.Length; )
            {
                var count = await socket.ReceiveAsync(into.AsMemory(at));
                if (count == 0)
                {
                    return false;
                }

                at += count;
            }

            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
