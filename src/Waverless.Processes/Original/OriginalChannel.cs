using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using Waverless.Processes.Connections;
using Waverless.Processes.Original.Wire;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Original;

/// <summary>
/// Channel to a process that uses the Java library of the original Waverless. It translates between
/// the library's protocol and the process protocol.
/// </summary>
/// <param name="socket">Socket of the connection.</param>
/// <param name="limits">Limits of the connection.</param>
/// <param name="broken">Called with the reason when the channel can no longer send.</param>
/// <param name="say">Receives frames that the channel creates on behalf of the library.</param>
internal sealed class OriginalChannel(
    Socket socket,
    FrameLimits limits,
    Action<string> broken,
    Action<Frame> say
) : IFrameChannel
{
    /// <summary>
    /// Id of the calling node in the protocol of the original Waverless. Constant, because all
    /// calls come from the local node.
    /// </summary>
    public const uint Node = 0;

    private const int HeaderBytes = 10;

    private readonly OriginalReader _reader = new(socket);
    private readonly FrameWriter _writer = new(socket, limits, broken);
    private readonly KvTranslation _kv = new();
    private readonly Queue<Frame> _translated = new();
    private ulong _lastCall;

    public int FrameBytesMax
    {
        set => _reader.FrameBytesMax = value;
    }

    public Frame? Take()
    {
        if (_translated.Count == 0 && _reader.Take() is { } frame)
        {
            Translate(frame);
        }

        return _translated.TryDequeue(out var next) ? next : null;
    }

    public ValueTask<bool> FillAsync(CancellationToken ct) => _reader.FillAsync(ct);

    public bool Write(Frame frame, bool isOneOfMany)
    {
        switch (frame.BodyCase)
        {
            case Frame.BodyOneofCase.Call:
                return Write(frame.Id, frame.Call, isOneOfMany);
            case Frame.BodyOneofCase.Got:
            case Frame.BodyOneofCase.Committed:
                return Respond(frame);
            case Frame.BodyOneofCase.Refusal:
                OnRejected(frame);
                return true;
            case Frame.BodyOneofCase.Ping:
                // The Java library does not support pings, so reply on its behalf. As a result, a hung
                // process cannot be detected.
                say(new Frame { Id = frame.Id, Pong = new Pong() });
                return true;
            case Frame.BodyOneofCase.Drain:
            case Frame.BodyOneofCase.Cancel:
                return false;
            default:
                // The original Java library needs no welcome frame.
                return true;
        }
    }

    public void ExpectWriter() => _writer.ExpectWriter();

    public void OnWriterResumed() => _writer.OnWriterResumed();

    public Task FlushAsync() => _writer.FlushAsync();

    public void Dispose() => _reader.Dispose();

    private void Translate(OriginalFrame frame)
    {
        switch (frame.Body)
        {
            case AppStarted started:
                var hello = new Hello { App = started.Appid, Pid = started.Pid };
                hello.Protocol = ProcessHandshake.Protocol;
                _translated.Enqueue(new Frame { Hello = hello });
                break;
            case FuncCallResp response:
                var body = ByteString.CopyFromUtf8(response.RetStr);
                var result = new Result { Body = body, ContentType = "application/json" };
                _translated.Enqueue(new Frame { Id = CallOf((uint)frame.Task), Result = result });
                break;
            case KvRequest request:
                foreach (
                    var part in _kv.ToRequests(new(frame.Task, CallOf(SourceOf(request)), request))
                )
                {
                    _translated.Enqueue(part);
                }

                break;
            default:
                // An UpdateCheckpoint message only shows that the process is alive, so it becomes
                // an empty frame.
                _translated.Enqueue(new Frame());
                break;
        }
    }

    private bool Write(ulong id, Call call, bool isOneOfMany)
    {
        Volatile.Write(ref _lastCall, id);
        var task = (uint)id;
        if (CallArgument.Of(call, task) is { } argument)
        {
            var source = new FnTaskId { CallNodeId = Node, TaskId = task };
            return Write(
                FrameKind.FuncCallReq,
                (int)task,
                new FuncCallReq
                {
                    SrcTaskId = source,
                    Func = call.Function,
                    ArgStr = argument,
                },
                isOneOfMany
            );
        }

        End(
            id,
            Status.BadPayload,
            "The payload is not a JSON object; expected a JSON object or no payload."
        );
        return true;
    }

    private bool Respond(Frame frame)
    {
        if (
            _kv.Find(frame.Id) is { } asked
            && KvTranslation.ToResponse(asked, frame) is { } response
            && !Write(FrameKind.KvResponse, asked.Task, response)
        )
        {
            return false;
        }

        _kv.Remove(frame.Id);
        return true;
    }

    /// <summary>
    /// Ends a function's call because one of its requests was rejected. A rejected write gets no
    /// response, because the original Java library treats any response to a write as success. Other
    /// rejected requests get an empty response, which makes the library throw.
    /// </summary>
    private void OnRejected(Frame frame)
    {
        var asked = _kv.Find(frame.Id);
        _kv.Remove(frame.Id);
        if (asked is null || asked.LastId != frame.Id)
        {
            // Ignore a rejected read that is part of a delete request. The read only fetches the old
            // values for the reply. A function may be allowed to delete a key but not to read it, so
            // the deletion continues without the old values.
            return;
        }

        if (asked.Request.OpCase != KvRequest.OpOneofCase.Set)
        {
            var nothing = new KvResponse { Get = new KvGetResponse() };
            Write(FrameKind.KvResponse, asked.Task, nothing);
        }

        End(asked.Call, frame.Refusal.Status, frame.Refusal.Error);
    }

    private void End(ulong call, Status status, string error) =>
        say(
            new Frame
            {
                Id = call,
                Result = new Result { Status = status, Error = error },
            }
        );

    private bool Write(FrameKind kind, int task, IMessage body, bool isOneOfMany = false)
    {
        var length = body.CalculateSize();
        Span<byte> header = stackalloc byte[HeaderBytes];
        BinaryPrimitives.WriteInt16BigEndian(header, (short)kind);
        BinaryPrimitives.WriteInt32BigEndian(header[2..], length);
        BinaryPrimitives.WriteInt32BigEndian(header[6..], task);
        return _writer.Write(header, body, length, isOneOfMany);
    }

    /// <summary>
    /// Returns the 64-bit id of a call from its lower 32 bits. The original Java library sends only
    /// these bits.
    /// </summary>
    private ulong CallOf(uint task)
    {
        var last = Volatile.Read(ref _lastCall);
        return last + (ulong)(int)(task - (uint)last);
    }

    private static uint SourceOf(KvRequest request) =>
        (request.Get?.SrcTaskId ?? request.Set?.SrcTaskId ?? request.Delete?.SrcTaskId)?.TaskId
        ?? 0;
}
