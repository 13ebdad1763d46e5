using System.Net.Sockets;
using Waverless.Processes.Connections;
using Waverless.Processes.Wire;

namespace Waverless.Functions.Connections;

/// <summary>
/// The process's end of its connection to the node. Both sides can answer in any order.
/// Thread-safe.
/// </summary>
internal sealed class NodeConnection : IDisposable
{
    /// <summary>Version of the process protocol.</summary>
    public const uint Protocol = 1;

    /// <summary>
    /// Maximum number of bytes that can wait for the node to read them. The connection ends above
    /// it.
    /// </summary>
    public const long UnreadBytesMax = 1 << 30;

    /// <summary>Size of the unread log entries, in bytes, from which further entries are dropped.</summary>
    public const int LogBacklogBytesMax = 1 << 20;

    private readonly Socket _socket = new(
        AddressFamily.Unix,
        SocketType.Stream,
        ProtocolType.Unspecified
    );
    private readonly Action<NodeConnection, Frame> _received;
    private readonly TaskCompletionSource<Welcome> _welcome = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource<string?> _ended = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly Lock _logGate = new();
    private FrameWriter _writer;

    // Only log entries count, so that a large response does not cause entries to be dropped.
    private int _logBytes;

    private NodeConnection(Action<NodeConnection, Frame> received)
    {
        _received = received;
        _writer = NewWriter(FrameLimits.HelloBytesMax);
        Requests = new PendingRequests(Send, atOnceMax: 1);
    }

    /// <summary>
    /// Completes when the connection has ended. The result is the reason if the connection was
    /// lost, and null if this process has closed it.
    /// </summary>
    public Task<string?> Ended => _ended.Task;

    /// <summary>Requests to the node that have not been answered yet.</summary>
    public PendingRequests Requests { get; private set; }

    /// <summary>Settings of the app.</summary>
    public IReadOnlyDictionary<string, string> Config { get; private set; } =
        new Dictionary<string, string>();

    /// <summary>Connects to the node and waits until the node accepts the process.</summary>
    /// <param name="path">Path of the node's socket.</param>
    /// <param name="hello">First frame, with the name and the features of the process.</param>
    /// <param name="received">
    /// Called for calls and control frames of the node, on the thread that reads all frames. It
    /// must not block.
    /// </param>
    /// <param name="ct">Cancels connecting.</param>
    /// <exception cref="SocketException">The node cannot be reached.</exception>
    /// <exception cref="IOException">The node has rejected the process.</exception>
    public static async Task<NodeConnection> OpenAsync(
        string path,
        Hello hello,
        Action<NodeConnection, Frame> received,
        CancellationToken ct
    )
    {
        var connection = new NodeConnection(received);
        try
        {
            await connection._socket.ConnectAsync(new UnixDomainSocketEndPoint(path), ct);
            if (!connection.Send(new Frame { Hello = hello }))
            {
                throw new IOException(
                    "The names of the functions exceed the maximum frame length."
                );
            }

            var reader = new Thread(connection.Read) { IsBackground = true, Name = "waverless" };
            reader.Start();
            await connection._welcome.Task.WaitAsync(ct);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Sends a frame. Returns false if the frame is too long.</summary>
    public bool Send(Frame frame)
    {
        ForgetReadLogs();
        return _writer.Write(frame);
    }

    /// <summary>
    /// Sends a log entry. The entry is dropped if the node reads too slowly, because no code waits
    /// for it.
    /// </summary>
    public void Log(LogEntry entry)
    {
        ForgetReadLogs();
        lock (_logGate)
        {
            if (_logBytes >= LogBacklogBytesMax)
            {
                return;
            }

            _logBytes += FrameLimits.PrefixBytes + entry.CalculateSize();
        }

        _writer.Write(new Frame { Log = entry });
    }

    public void Append(OutputItem item) => _writer.Write(new Frame { Output = item });

    /// <summary>Completes when all frames so far have been sent.</summary>
    public Task FlushAsync() => _writer.FlushAsync();

    public void Dispose()
    {
        End(null);
        _socket.Dispose();
    }

    /// <summary>Lowers the size of the unread log entries to the size of all unread frames.</summary>
    private void ForgetReadLogs()
    {
        if (Volatile.Read(ref _logBytes) > 0)
        {
            lock (_logGate)
            {
                _logBytes = Math.Min(_logBytes, _writer.WaitingBytes);
            }
        }
    }

    private FrameWriter NewWriter(int frameBytesMax) =>
        new(_socket, new FrameLimits(frameBytesMax, UnreadBytesMax), End);

    private void Read()
    {
        var reason = "The node has closed the connection.";
        try
        {
            using var reader = new FrameReader(_socket);
            while (reader.Read() is { } frame)
            {
                if (frame.BodyCase == Frame.BodyOneofCase.Welcome)
                {
                    reader.FrameBytesMax = (int)frame.Welcome.FrameBytesMax;
                    Begin(frame.Welcome);
                }
                else
                {
                    Receive(frame);
                }
            }
        }
        catch (Exception e)
            when (e is IOException or InvalidDataException or ObjectDisposedException)
        {
            reason = e.Message;
        }

        End(reason);
    }

    private void Begin(Welcome welcome)
    {
        _writer = NewWriter((int)welcome.FrameBytesMax);
        Requests = new PendingRequests(Send, (int)welcome.RequestsMax);
        Config = welcome.Config.ToDictionary(setting => setting.Name, setting => setting.Value);
        _welcome.TrySetResult(welcome);
    }

    private void Receive(Frame frame)
    {
        switch (frame.BodyCase)
        {
            case Frame.BodyOneofCase.Ping:
                Send(new Frame { Id = frame.Id, Pong = new Pong() });
                break;
            case Frame.BodyOneofCase.Refusal when frame.Id == 0:
                End($"The node rejected this process: {frame.Refusal.Error}");
                break;
            case Frame.BodyOneofCase.Call:
            case Frame.BodyOneofCase.Cancel:
            case Frame.BodyOneofCase.Drain:
            case Frame.BodyOneofCase.Prepare:
                _received(this, frame);
                break;
            case Frame.BodyOneofCase.None:
            case Frame.BodyOneofCase.Pong:
                // A frame type of a later protocol version, or the answer to a ping.
                break;
            default:
                Requests.Settle(frame);
                break;
        }
    }

    private void End(string? lost)
    {
        if (!_ended.TrySetResult(lost))
        {
            return;
        }

        var reason = lost ?? "This process has closed its connection.";
        _welcome.TrySetException(new IOException(reason));
        Requests.Fail(reason);
        try
        {
            // Makes the reading thread end.
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has already ended.
        }
    }
}
