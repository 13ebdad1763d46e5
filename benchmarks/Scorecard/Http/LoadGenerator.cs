using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Scorecard.Http;

/// <summary>
/// Sends requests over several connections from one thread with blocking sockets. It reads the
/// response of each connection in turn and sends the next request at once, so that every connection
/// always has one pending request. With two system calls per request, it leaves the processors to
/// the server.
/// </summary>
internal sealed class LoadGenerator : IDisposable
{
    private const int BufferBytes = 16 * 1024;
    private const int ReceiveTimeoutMs = 10_000;
    private readonly Socket[] _sockets;
    private readonly byte[][] _requests;
    private readonly byte[] _response;
    private readonly byte[] _buffer = new byte[BufferBytes];

    public LoadGenerator(int port, HttpLoad load)
    {
        _requests = [.. Enumerable.Range(1, load.Connections).Select(load.RequestOf(port))];
        _response = Encoding.ASCII.GetBytes(load.Answer);
        _sockets = new Socket[load.Connections];
        for (var index = 0; index < load.Connections; index++)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp)
            {
                NoDelay = true,
                ReceiveTimeout = ReceiveTimeoutMs,
            };
            socket.Connect(IPAddress.Loopback, port);
            _sockets[index] = socket;
        }
    }

    /// <summary>Number of responses without the status 200 or with an unexpected body.</summary>
    public long Errors { get; private set; }

    /// <summary>Number of responses in all runs.</summary>
    public long Requests { get; private set; }

    /// <summary>Sends requests for the given time. Returns the requests per second.</summary>
    public double Run(TimeSpan time)
    {
        var requests = 0L;
        var began = Stopwatch.GetTimestamp();
        for (var index = 0; index < _sockets.Length; index++)
        {
            _sockets[index].Send(_requests[index]);
        }

        while (Stopwatch.GetElapsedTime(began) < time)
        {
            for (var index = 0; index < _sockets.Length; index++)
            {
                Receive(_sockets[index]);
                _sockets[index].Send(_requests[index]);
            }

            requests += _sockets.Length;
        }

        foreach (var socket in _sockets)
        {
            Receive(socket);
        }

        requests += _sockets.Length;
        Requests += requests;
        return requests / Stopwatch.GetElapsedTime(began).TotalSeconds;
    }

    public void Dispose()
    {
        foreach (var socket in _sockets)
        {
            socket.Dispose();
        }
    }

    private void Receive(Socket socket)
    {
        var length = 0;
        int responseBytes;
        do
        {
            var read = socket.Receive(_buffer, length, _buffer.Length - length, SocketFlags.None);
            if (read == 0)
            {
                throw new IOException("The server closed a connection.");
            }

            length += read;
            responseBytes = ResponseParser.Measure(_buffer.AsSpan(0, length));
        } while (responseBytes == 0);

        var isRight =
            responseBytes == length && ResponseParser.IsRight(_buffer.AsSpan(0, length), _response);
        Errors += isRight ? 0 : 1;
    }
}
