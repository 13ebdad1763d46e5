using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Serialization;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Http;

/// <summary>The response of a guest, for every trigger. Only the guest's thread may use it.</summary>
/// <remarks>
/// A response is held until the commit, so that a failure has its own status and a conflict can run the
/// guest again. If the caller can receive parts, the response starts earlier when it is large, when the
/// guest flushes it, or when the guest waits in the middle of it.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "Clear disposes the stream.")]
internal sealed class GuestResponse : IGuestState
{
    /// <summary>Maximum size of a held response, and of a part after the first one.</summary>
    /// <remarks>A larger one is streamed, if the function streams.</remarks>
    internal const int HeldBytesMax = 256 << 10;

    /// <summary>Maximum size of a held response if the run has used its transaction.</summary>
    internal const int HeldForCommitBytesMax = 4 << 20;

    /// <summary>Time for which a response stays held while its guest is busy or its input is late.</summary>
    private static readonly TimeSpan StartDelay = TimeSpan.FromMilliseconds(100);

    private readonly GuestResponseHead _head = new();
    private GuestContext? _guest;
    private ResponseStream? _stream;
    private long _sentBytes;
    private long _delayedSince;
    private bool _isHeadFinal;
    private bool _isBodyFinal;

    // The error status in CGI headers that were sent, and are therefore not part of the result.
    private ResponseHead? _cgiError;

    // Whether the guest can wait without its thread.
    private bool _isStepped;

    // Sent output that can still become CGI headers. Null after the decision.
    private byte[]? _possibleHead = [];

    /// <summary>Completes when the guest may <see cref="Append"/> more. Starts a part that is due.</summary>
    internal Task Writable
    {
        get
        {
            _isStepped = true;
            if (!CanStream || Unsent.Length <= UnsentBytesMax)
            {
                return Task.CompletedTask;
            }

            Send(canBlock: false);
            return Unsent.Length == 0 ? Task.CompletedTask : _stream!.Sending!;
        }
    }

    private GuestContext Guest => _guest!;

    private int UnsentBytesMax =>
        _stream is null && HasUsedStore ? HeldForCommitBytesMax : HeldBytesMax;

    private ByteBuffer Unsent => Guest.Output.Body;

    // A split run converts JSON to lines, for which it needs the whole response.
    private bool CanStream => Guest.Call.Sink is not null && !IsJsonOfRun(_head.ContentType);

    private HttpTrigger? Trigger => Guest.Call.Function.MatchHttp(Guest.Call.Request?.HttpMethod);

    private bool HasUsedStore => Guest.Host is INodeHost { HasUsedStore: true };

    /// <summary>Whether the guest is in the middle of a response whose beginning could be sent.</summary>
    private bool IsHolding =>
        _stream is null && CanStream && !_isBodyFinal && (_isHeadFinal || Unsent.Length > 0);

    private long? DeclaredLength =>
        HeaderRules.AllowsBody(_head.Status) ? _head.ContentLength : null;

    internal static GuestResponse Of(GuestContext guest)
    {
        var response = guest.States.Get<GuestResponse>();
        response._guest = guest;
        return response;
    }

    /// <summary>Returns the result of a guest that has ended without a failure. Does not throw.</summary>
    [SuppressMessage("Design", "CA1031", Justification = "The failure becomes the result.")]
    internal static InvocationResult Complete(GuestContext guest)
    {
        try
        {
            guest.States.Find<TransferFailure>()?.Throw();
            return GuestFailures.FindAtEnd(guest)
                ?? guest.States.Find<GuestResponse>()?.Complete()
                ?? InvocationResult.Completed(guest.Output.TakeResult());
        }
        catch (Exception e)
        {
            return InvocationResult.Fail(
                (e as GuestFaultException)?.Status ?? InvocationStatus.Failed,
                e.Message
            );
        }
    }

    /// <summary>Called before a guest sleeps or blocks in a poll. Sends what it has written.</summary>
    internal static void BeforeWait(GuestContext guest)
    {
        if (HostQueue.IsBusy(guest))
        {
            WhileBusy(guest);
            return;
        }

        if (guest.States.Find<GuestResponse>() is not { } response)
        {
            return;
        }

        if (response._stream is not null || (response.IsHolding && !response.ReceivesInputSoon()))
        {
            response.Send();
        }
    }

    /// <summary>Does the same as <see cref="BeforeWait"/> for a guest that gives up its thread.</summary>
    /// <param name="guest">The invocation.</param>
    /// <param name="isBusy">Whether the guest waits for the node, as in <see cref="WhileBusy"/>.</param>
    /// <returns>A task after which to call again. Null if there is none.</returns>
    [SuppressMessage("Usage", "VSTHRD114", Justification = "Returns a state, not an operation.")]
    internal static Task? BeforePark(GuestContext guest, bool isBusy)
    {
        if (guest.States.Find<GuestResponse>() is not { } response)
        {
            return null;
        }

        response._isStepped = true;
        if (response._stream is null)
        {
            if (!response.IsHolding || (isBusy && !response.IsLive()))
            {
                return null;
            }

            if (!isBusy && response.FindLateInput(out var left) is not null)
            {
                return Task.Delay((int)Math.Ceiling(left.TotalMilliseconds));
            }
        }

        response.Send(canBlock: false);
        return response._stream?.Watch();
    }

    /// <summary>
    /// Called while a guest computes or waits for the node, which does not start an ordinary response. Does
    /// not throw, because an operation of the guest may be in progress.
    /// </summary>
    [SuppressMessage(
        "Design",
        "CA1031",
        Justification = "The next use of the response throws the failure."
    )]
    internal static void WhileBusy(GuestContext guest)
    {
        if (guest.States.Find<GuestResponse>() is not { } response)
        {
            return;
        }

        try
        {
            if (response._stream is not null || (response.IsHolding && response.IsLive()))
            {
                response.Send(canBlock: !response._isStepped);
            }
        }
        catch (Exception e)
        {
            TransferFailure.Record(guest, e);
        }
    }

    internal HeadChange SetStatus(int status)
    {
        // A split run commits the parts only at the end, so the guest can still fail.
        if (_stream is not null && status >= 400 && Guest.Call.LoadedInput is not null)
        {
            throw new GuestFaultException(
                InvocationStatus.Failed,
                $"'{Guest.Call.Address}' responded with status {status}."
            );
        }

        return _isHeadFinal ? HeadChange.TooLate : _head.SetStatus(status);
    }

    /// <summary>Adds a header. <c>Content-Type</c> and <c>Content-Length</c> have one value.</summary>
    internal HeadChange AddHeader(string name, string value) =>
        _stream is not null
        && name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase)
        && IsJsonOfRun(value)
            ? throw new GuestFaultException(
                InvocationStatus.Failed,
                $"'{Guest.Call.Address}' declared JSON after its response had started. Set the type first."
            )
            : ChangeHeader(name, value);

    private bool IsJsonOfRun(string? type) =>
        Guest.Call.LoadedInput is not null && type is not null && JsonSyntax.IsJsonType(type);

    private HeadChange ChangeHeader(string name, string value) =>
        _isHeadFinal ? HeadChange.TooLate
        : Guest.Call.App?.Manifest.Boundary?.RefuseHeader(name) is { } reason
            ? throw new GuestFaultException(InvocationStatus.PermissionDenied, reason)
        : _head.Add(name, value);

    /// <summary>Marks the head as final, so that it can be sent before the body.</summary>
    internal void EndHead() => _isHeadFinal = true;

    /// <summary>Appends to the body. Blocks while the client of a streamed response is behind.</summary>
    internal void Write(ReadOnlySpan<byte> part)
    {
        while (CanStream && Room() is var room && part.Length > room)
        {
            Unsent.Write(part[..room]);
            part = part[room..];
            Send();
        }

        Unsent.Write(part);
    }

    /// <summary>Appends to the body without blocking. The caller observes <see cref="Writable"/>.</summary>
    internal void Append(ReadOnlySpan<byte> part) => Unsent.Write(part);

    /// <summary>Continues a started response. Returns when to call again, or null if all is sent.</summary>
    [SuppressMessage("Usage", "VSTHRD114", Justification = "Returns a state, not an operation.")]
    internal Task? Drain()
    {
        if (_stream is not null)
        {
            Send(canBlock: false);
        }

        return _stream?.Sending;
    }

    /// <summary>Sends the head and the body so far, if the caller can receive parts.</summary>
    internal void Flush()
    {
        EndHead();
        if (CanStream)
        {
            Send();
        }
    }

    /// <summary>Marks the body as complete, so that later waits do not send a held response.</summary>
    internal void EndBody() => (_isHeadFinal, _isBodyFinal) = (true, true);

    public void Clear()
    {
        _head.Clear();
        _stream?.Dispose();
        (_guest, _stream, _sentBytes, _delayedSince) = (null, null, 0, 0);
        (_isHeadFinal, _isBodyFinal, _possibleHead) = (false, false, []);
        _isStepped = false;
        _cgiError = null;
    }

    private int Room() => Math.Max(0, UnsentBytesMax - Unsent.Length);

    /// <summary>Returns whether the client expects output as it is produced.</summary>
    private bool IsLive() =>
        _head.ContentType?.StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase)
            == true
        || (Trigger?.Stream is not null && !HasUsedStore && DelayLeft() <= TimeSpan.Zero);

    /// <summary>Waits briefly for input, because a gap between two packets is no wish to stream.</summary>
    private bool ReceivesInputSoon() =>
        FindLateInput(out var left) is { } reading && ClientWait.Briefly(Guest, reading, left);

    /// <summary>Returns the read for which the response stays held. Null if there is none.</summary>
    [SuppressMessage("Usage", "VSTHRD114", Justification = "Returns a state, not an operation.")]
    private Task? FindLateInput(out TimeSpan left)
    {
        var reading = Guest.States.Find<GuestInput>()?.Awaited;
        left = reading is null ? TimeSpan.Zero : DelayLeft();
        return left.Ticks > 0 && Trigger?.Stream != StreamMode.Duplex ? reading : null;
    }

    private TimeSpan DelayLeft()
    {
        _delayedSince = _delayedSince == 0 ? Stopwatch.GetTimestamp() : _delayedSince;
        return StartDelay - Stopwatch.GetElapsedTime(_delayedSince);
    }

    /// <summary>Returns whether the output ends within CGI headers, which must be in one part.</summary>
    private bool IsInCgiHead() =>
        Trigger is { IsCgi: true }
        && Unsent.Written is { Length: < HeldBytesMax } output
        && !output.TrimStart((byte)'\r').StartsWith((byte)'\n')
        && output.IndexOf("\n\n"u8) < 0
        && output.IndexOf("\n\r\n"u8) < 0;

    /// <summary>Reports a command whose CGI headers would become part of the body.</summary>
    private void CheckForCgiHead(ReadOnlySpan<byte> part, bool isLast)
    {
        if (
            _possibleHead is null
            || (Guest.App.Traits.Http & GuestHttp.Command) == 0
            || Trigger is not { HasAnswer: false }
            || Guest.Host is not InvocationHost { Run.Function.App.Manifest.IsEarlierUpload: false }
        )
        {
            return;
        }

        var output = _possibleHead.Length == 0 ? part : (byte[])[.. _possibleHead, .. part];
        var isHead = HeaderRules.StartsWithCgiHead(output);
        _possibleHead = isHead is null && !isLast ? output.ToArray() : null;
        if (isHead == true)
        {
            throw new GuestFaultException(
                InvocationStatus.Failed,
                $"The output of {Guest.Call.Address} begins with CGI headers, but 'answer' is not set. "
                    + $"{CgiRules.Advice}."
            );
        }
    }

    /// <param name="canBlock">False to keep the bytes while the client is behind.</param>
    private void Send(bool canBlock = true)
    {
        Guest.States.Find<TransferFailure>()?.Throw();
        var isFirst = _stream is null;
        try
        {
            if (isFirst ? IsInCgiHead() : !_stream!.TryFinish(canBlock) || Unsent.Length == 0)
            {
                return;
            }

            CheckForCgiHead(Unsent.Written, isLast: false);
            _sentBytes += Unsent.Length;
            if (_sentBytes > DeclaredLength)
            {
                throw WrongLength($"at least {_sentBytes}");
            }

            if (isFirst && Trigger is { IsCgi: true })
            {
                var cgi = CgiHead.Read(Unsent.Written, Guest.Call.App?.Manifest.Boundary);
                _cgiError = cgi.Defect is { } defect
                    ? throw new GuestFaultException(InvocationStatus.Failed, defect)
                    : cgi.Error;
            }

            EndHead();
            _stream ??= new ResponseStream(Guest);
            _stream.Send(
                _head.ContentType,
                isFirst ? _head.Build(DeclaredLength) : null,
                Unsent.Memory,
                canBlock
            );
            Unsent.Truncate(0);
        }
        catch (Exception e)
        {
            TransferFailure.Record(Guest, e);
            throw;
        }
    }

    private InvocationResult Complete()
    {
        if (_stream is not null)
        {
            Send();

            // A module can also have set a result with the original interface.
            Write(Guest.Output.TakeResult().Span);
            Send();
        }

        var body = _stream is null ? Guest.Output.TakeResult() : default;
        CheckForCgiHead(body.Span, isLast: true);
        var length = _sentBytes + body.Length;
        var isOmitted =
            length == 0 && DeclaredLength > 0 && GuestRequest.Of(Guest).Method == "HEAD";
        if (DeclaredLength is { } declared && declared != length && !isOmitted)
        {
            throw WrongLength($"{length}");
        }

        return InvocationResult.Completed(body, _head.ContentType) with
        {
            Head = _cgiError ?? _head.Build(isOmitted ? DeclaredLength : null),
        };
    }

    private GuestFaultException WrongLength(string written) =>
        new(
            InvocationStatus.Failed,
            $"{Guest.Call.Address} set 'Content-Length: {DeclaredLength}', but wrote {written} bytes. "
                + "Correct the header or omit it."
        );
}
