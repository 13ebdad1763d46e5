using System.IO.Pipelines;
using Waverless.Cluster;
using Waverless.Messaging;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Streams;

/// <summary>
/// A stream between two nodes. Each stream has its own channel, which provides flow control.
/// </summary>
internal sealed class NodeStream : TransportStream
{
    private const int ReadBytes = 64 * 1024;
    private const int InputEnded = 1;
    private const int OutputEnded = 2;

    private readonly TransportNode _node;
    private readonly WireChannel _channel;
    private readonly IStreamBody _body;
    private readonly Action<NodeStream> _closed;
    private readonly StreamOutput _output;
    private int _ended;
    private int _isClosed;
    private TransportErrorCode _aborted;

    public NodeStream(
        TransportNode node,
        WireChannel channel,
        ushort kind,
        Action<NodeStream> closed
    )
    {
        (_node, _channel, _closed) = (node, channel, closed);
        (Kind, Peer) = (kind, channel.Peer);
        _body = channel.CanHalfClose ? new PlainBody(channel) : new ChunkedBody(channel);
        _output = new StreamOutput(this, _body);
        Input = PipeReader.Create(
            new StreamInput(this, _body),
            new StreamPipeReaderOptions(bufferSize: ReadBytes, leaveOpen: true)
        );
    }

    public override ushort Kind { get; }

    public override NodeId Peer { get; }

    public override PipeReader Input { get; }

    public override PipeWriter Output => _output;

    public override void Abort(TransportErrorCode code)
    {
        if (_aborted == TransportErrorCode.None)
        {
            _aborted = code == TransportErrorCode.None ? TransportErrorCode.Cancelled : code;
        }

        _body.Abort(_aborted);
        Close();
    }

    public override ValueTask DisposeAsync()
    {
        // Reset the input or output if it was not completed, so that the reader does not mistake
        // partial data for the complete stream.
        _body.Close(
            (_ended & InputEnded) != 0,
            (_ended & OutputEnded) != 0,
            _node.Limits.HandshakeTimeout
        );
        Close();
        return ValueTask.CompletedTask;
    }

    public void OnInputEnded() => Interlocked.Or(ref _ended, InputEnded);

    public void OnOutputEnded() => Interlocked.Or(ref _ended, OutputEnded);

    /// <summary>Returns the exception to throw for a failed read or write.</summary>
    public TransportStreamException Failed(Exception cause)
    {
        var code = _aborted == TransportErrorCode.None ? _channel.CodeOf(cause) : _aborted;
        return new TransportStreamException(
            _node.Error(code, $"The stream with node {Peer} ended: {cause.Message}.")
        );
    }

    private void Close()
    {
        if (Interlocked.Exchange(ref _isClosed, 1) == 0)
        {
            _closed(this);
        }
    }
}
