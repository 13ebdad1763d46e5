using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using Waverless.Processes.Connections;
using Waverless.Processes.Original.Wire;

namespace Waverless.Processes.Original;

/// <summary>
/// Reads frames from a process that uses the original Waverless library. A frame consists of the body
/// length, the frame type, the task id and the body. The first frame has only the length and the body.
/// Not thread-safe.
/// </summary>
internal sealed class OriginalReader(Socket socket) : IDisposable
{
    private const int KindAt = 4;
    private const int TaskAt = 5;
    private const int HeaderBytes = 9;

    private readonly BlockReader _blocks = new(socket);
    private bool _hasBegun;

    /// <summary>Maximum length of a frame's body in bytes.</summary>
    public int FrameBytesMax
    {
        set => _blocks.BytesMax = value;
    }

    /// <summary>
    /// Returns the next frame if it has arrived. Null if <see cref="FillAsync"/> must be called
    /// first.
    /// </summary>
    /// <exception cref="ProtocolException">The frame is too long or invalid.</exception>
    public OriginalFrame? Take()
    {
        var header = _hasBegun ? HeaderBytes : FrameLimits.PrefixBytes;
        if (!_blocks.TryTake(header, out var block))
        {
            return null;
        }

        if (!_hasBegun)
        {
            _hasBegun = true;
            return new OriginalFrame(0, Parse(AppStarted.Parser, block[header..]));
        }

        var parser = ParserOf((FrameKind)block[KindAt]);
        var task = BinaryPrimitives.ReadInt32BigEndian(block[TaskAt..]);
        return new OriginalFrame(task, Parse(parser, block[header..]));
    }

    /// <summary>
    /// Waits for more data. Returns false if the other side has closed the connection.
    /// </summary>
    public ValueTask<bool> FillAsync(CancellationToken ct) => _blocks.FillAsync(ct);

    public void Dispose() => _blocks.Dispose();

    private static MessageParser ParserOf(FrameKind kind) =>
        kind switch
        {
            FrameKind.FuncCallResp => FuncCallResp.Parser,
            FrameKind.UpdateCheckpoint => UpdateCheckpoint.Parser,
            FrameKind.KvRequest => KvRequest.Parser,
            _ => throw new ProtocolException(
                $"The process sent a frame of kind {(byte)kind}; expected 3, 4 or 5."
            ),
        };

    private static IMessage Parse(MessageParser parser, ReadOnlySpan<byte> body)
    {
        try
        {
            return parser.ParseFrom(body);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new ProtocolException(
                $"The process sent {body.Length} bytes that are not a valid message.",
                e
            );
        }
    }
}
