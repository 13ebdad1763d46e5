using System.Net.Sockets;

namespace Scorecard.Rows;

/// <summary>
/// Sends many small messages over a socket whose other end returns them. Messages that are added
/// during a write are sent together, like the frames to a process. A message is the number of its
/// sender.
/// </summary>
internal sealed class RawEchoes(Socket socket, int senders)
{
    /// <summary>Approximate length of the frame of a call.</summary>
    public const int MessageBytes = 40;

    private readonly TaskCompletionSource[] _waiting = new TaskCompletionSource[senders];
    private readonly Lock _gate = new();
    private byte[] _filling = new byte[MessageBytes * senders];
    private byte[] _sending = new byte[MessageBytes * senders];
    private int _filled;
    private bool _isSending;

    /// <summary>Sends the message of a sender and waits until it is returned.</summary>
    public Task AskAsync(int sender)
    {
        var response = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting[sender] = response;
        lock (_gate)
        {
            BitConverter.TryWriteBytes(_filling.AsSpan(_filled), sender);
            _filled += MessageBytes;
            if (_isSending)
            {
                return response.Task;
            }

            _isSending = true;
        }

        _ = SendAsync();
        return response.Task;
    }

    /// <summary>Reads answers until the socket is closed.</summary>
    public async Task ReadAsync()
    {
        var buffer = new byte[64 * 1024];
        var length = 0;
        try
        {
            while (await socket.ReceiveAsync(buffer.AsMemory(length)) is > 0 and var count)
            {
                length += count;
                var whole = length - (length % MessageBytes);
                for (var at = 0; at < whole; at += MessageBytes)
                {
                    _waiting[BitConverter.ToInt32(buffer, at)].TrySetResult();
                }

                buffer.AsSpan(whole, length - whole).CopyTo(buffer);
                length -= whole;
            }
        }
        catch (SocketException)
        {
            // The benchmark has ended.
        }
    }

    private async Task SendAsync()
    {
        while (true)
        {
            int length;
            lock (_gate)
            {
                (_filling, _sending, length, _filled) = (_sending, _filling, _filled, 0);
                _isSending = length > 0;
            }

            if (length == 0)
            {
                return;
            }

            for (var sent = 0; sent < length; )
            {
                sent += await socket.SendAsync(_sending.AsMemory(sent, length - sent));
            }
        }
    }
}
