using System.Diagnostics.CodeAnalysis;
using Waverless.Wasm.Components.Async;
using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces.Http;

/// <summary>The body and the trailers of a message of WASI 0.3, and the outcome for its author.</summary>
internal sealed class MessageContent : WasiResource
{
    // Estimated memory of the channels and tasks, which can outlive their handles.
    private const int OverheadBytes = 2 << 10;

    private static readonly HttpError Terminated = HttpError.Named(
        "connection-terminated",
        default,
        "The message was closed before its end."
    );

    private readonly Channel? _stream;
    private readonly Channel _trailers;
    private HostTask<WitValue>? _outcome;

    /// <summary>Creates the content of a guest's message.</summary>
    /// <param name="guest">The invocation.</param>
    /// <param name="stream">An option of the body.</param>
    /// <param name="trailers">The future of the trailers.</param>
    /// <param name="outcome">The future that reports whether the message has reached its receiver.</param>
    internal MessageContent(
        GuestContext guest,
        WitValue stream,
        WitValue trailers,
        out WitValue outcome
    )
    {
        Hold(guest, OverheadBytes);
        _stream = stream.IsSome ? stream.Payload.As<Channel>() : null;
        _trailers = trailers.As<Channel>();
        _outcome = new();
        outcome = HostStreams.Future(_outcome);
    }

    /// <summary>Creates the content of a message from the network. Reads only on demand.</summary>
    internal MessageContent(GuestContext guest, IncomingBody body)
    {
        Hold(guest, OverheadBytes);
        _stream = new();
        _trailers = HostStreams.Future(ReceiveAsync(guest, body, _stream)).As<Channel>();
    }

    internal bool HasStream => _stream is not null;

    [SuppressMessage("Usage", "CA2215", Justification = "Report calls it.")]
    public override void Dispose() => End(Terminated);

    /// <summary>Drops the body and the trailers, and reports the outcome. Null means success.</summary>
    internal void End(HttpError? failure)
    {
        _stream?.Dispose();
        _trailers.Dispose();
        Report(failure?.Result ?? WitValue.Ok());
    }

    /// <summary>Gives the body and the trailers to a guest, which reports the outcome in a future.</summary>
    internal WitValue Consume(Channel outcome)
    {
        _ = ForwardAsync();
        var stream = _stream ?? new();
        if (!HasStream)
        {
            stream.Dispose();
        }

        return WitValue.Record(WitValue.Own(stream), WitValue.Own(_trailers));

        async HostTask<bool> ForwardAsync()
        {
            Report((await ReadAsync(outcome)).Failure?.Result ?? WitValue.Ok());
            return true;
        }
    }

    /// <summary>Writes the content to a message that has been sent. Returns null on success.</summary>
    internal async HostTask<HttpError?> CopyAsync(GuestContext guest, OutgoingMessage message)
    {
        // A guest may write its trailers before it closes its stream.
        var ending = ReadAsync(_trailers);
        var body = message.OpenBody();
        if (_stream is not null)
        {
            await HostStreams.ReceiveAsync(guest, _stream, body.OpenStream());
        }

        if (body.HasEnded || (message.IsClosed && body.WrittenBytes != message.Length))
        {
            _trailers.Dispose();
            (await ending).Value.Release();
            return body.Failure ?? Terminated;
        }

        var (trailers, failure) = await ending;
        if (failure is null)
        {
            body.Finish(guest, trailers);
        }
        else
        {
            body.Abort(failure);
        }

        return body.Failure;
    }

    private static async HostTask<WitValue> ReceiveAsync(
        GuestContext guest,
        IncomingBody body,
        Channel stream
    )
    {
        await HostStreams.SendAsync(guest, body.OpenStream(), stream);
        var outcome = body.GetOutcome(guest);
        body.Dispose();
        return outcome;
    }

    /// <summary>Reads and drops a future of a <c>result</c> with an <c>error-code</c>.</summary>
    private static async HostTask<(WitValue Value, HttpError? Failure)> ReadAsync(Channel future)
    {
        var result = (await future.ReadAsync(1))?[0];
        future.Dispose();
        return result switch
        {
            null => (default, Terminated),
            { IsOk: true, Payload: var value } => (value, null),
            { Payload: var code } => (default, HttpError.FromGuest(code)),
        };
    }

    /// <summary>Only queues the write, because the instance can be closed already.</summary>
    private void Report(WitValue outcome)
    {
        _outcome?.SetResult(outcome);
        _outcome = null;
        base.Dispose();
    }
}
