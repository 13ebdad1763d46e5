using System.Collections.Concurrent;
using System.Net.Sockets;
using Waverless.Invocations;
using Waverless.Processes.Calls;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Connections;

/// <summary>
/// The node's end of the connection to a process. Many calls can run at the same time, and both
/// sides can respond in any order. Thread-safe.
/// </summary>
internal sealed class ProcessConnection : IDisposable
{
    /// <summary>Outgoing frames are batched if more than this number of calls are running.</summary>
    private const int BatchThreshold = 4;

    private readonly ConcurrentDictionary<ulong, ProcessCall> _calls = new();
    private readonly TaskCompletionSource<string> _lost = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly Socket _socket;
    private readonly FrameLimits _limits;
    private readonly IFrameChannel _channel;
    private string? _reason;
    private ulong _lastId;
    private int _hasActivity;
    private int _running;
    private int _requests;
    private int _logs;
    private int _requestsMax;

    // Uses the machine's clock even if a test replaces the node's clock, because the process does
    // not use the node's clock.
    private long _lastUse = Environment.TickCount64;

    public ProcessConnection(Socket socket, FrameLimits limits, OpenChannel open)
    {
        _socket = socket;
        _limits = limits;
        _channel = open(socket, limits, Abort, Receive);
    }

    /// <summary>Completes with the reason when the connection has ended.</summary>
    public Task<string> Lost => _lost.Task;

    /// <summary>Completes when the process is ready for a checkpoint.</summary>
    public TaskCompletionSource Prepared { get; } =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Unix session id of the process (the process id of the session leader).</summary>
    public int Session => PeerIdentity.SessionOf(_socket);

    /// <summary>
    /// First frame that the process sent. It contains the process's name and features.
    /// </summary>
    public Hello Hello { get; private set; } = new();

    /// <summary>Called for log entries of the process that do not belong to a call.</summary>
    public Action<LogEntry> Logged { get; set; } = static _ => { };

    /// <summary>Whether the process has ever completed a call successfully.</summary>
    public bool HasCompletedCall { get; set; }

    /// <summary>
    /// Returns whether the process has sent anything since the previous call of this method.
    /// </summary>
    public bool TakeActivityFlag() => Interlocked.Exchange(ref _hasActivity, 0) != 0;

    /// <summary>Time since the last call of a function started or ended.</summary>
    public TimeSpan IdleDuration =>
        TimeSpan.FromMilliseconds(Environment.TickCount64 - Volatile.Read(ref _lastUse));

    /// <summary>
    /// Whether all running calls are orphaned. False if no call is running. An orphaned call has been
    /// cancelled and belongs to a replaced app version.
    /// </summary>
    public bool HasOnlyLeftOverCalls =>
        !_calls.IsEmpty && _calls.Values.All(call => call.IsOrphaned);

    /// <summary>Reads the first frame of the process.</summary>
    /// <exception cref="ProtocolException">
    /// The first frame is missing or has the wrong type.
    /// </exception>
    /// <exception cref="SocketException">The connection has failed.</exception>
    public async Task<Hello> ReadHelloAsync(CancellationToken ct)
    {
        Frame? first;
        while ((first = _channel.Take()) is null)
        {
            if (!await _channel.FillAsync(ct))
            {
                throw new ProtocolException(
                    "The process closed the connection without sending a frame; expected 'hello'."
                );
            }
        }

        Hello =
            first.Hello
            ?? throw new ProtocolException(
                $"The first frame from the process is {first.BodyCase}; expected 'hello'."
            );
        return Hello;
    }

    /// <summary>Rejects the process and sends it the reason.</summary>
    public Task RejectAsync(Status status, string error)
    {
        _channel.Write(
            new Frame
            {
                Refusal = new Refusal { Status = status, Error = error },
            }
        );
        return _channel.FlushAsync();
    }

    /// <summary>Accepts the process and starts reading its frames.</summary>
    public void Open(Welcome welcome)
    {
        _requestsMax = (int)welcome.RequestsMax;
        _channel.FrameBytesMax = _limits.FrameBytesMax;
        _channel.Write(new Frame { Welcome = welcome });
        _ = ReadAsync();
    }

    /// <summary>
    /// Registers a call. The process can send requests for the call until <see cref="End"/> is
    /// called.
    /// </summary>
    /// <param name="app">Name of the function's app.</param>
    /// <param name="host">Serves the requests of the function.</param>
    /// <param name="isAsked">Whether the function returns its result through the protocol.</param>
    public ProcessCall Begin(string app, IInvocationHost host, bool isAsked = true)
    {
        var id = Interlocked.Increment(ref _lastId);
        var call = new ProcessCall(id, new RequestQueue(app, host, this), this, isAsked);
        _calls[id] = call;
        Interlocked.Increment(ref _running);
        ResetIdle();
        if (Volatile.Read(ref _reason) is { } reason)
        {
            call.Fail(new ConnectionLostException(reason));
        }

        return call;
    }

    /// <summary>Resets the idle time.</summary>
    public void ResetIdle() => Volatile.Write(ref _lastUse, Environment.TickCount64);

    /// <summary>Asks the process to prepare for a checkpoint.</summary>
    public void Prepare() =>
        Send(new Frame { Id = Interlocked.Increment(ref _lastId), Prepare = new() });

    /// <inheritdoc cref="IFrameChannel.ExpectWriter"/>
    public void ExpectWriter() => _channel.ExpectWriter();

    /// <inheritdoc cref="IFrameChannel.OnWriterResumed"/>
    public void OnWriterResumed() => _channel.OnWriterResumed();

    public void End(ProcessCall call)
    {
        call.NotifyResumed();
        if (_calls.TryRemove(call.Id, out _))
        {
            Interlocked.Decrement(ref _running);
            ResetIdle();
        }
    }

    /// <summary>
    /// Sends a frame. Returns false if the frame is too long or the process does not support the
    /// frame's type.
    /// </summary>
    public bool Send(Frame frame) =>
        _channel.Write(frame, isOneOfMany: Volatile.Read(ref _running) > BatchThreshold);

    /// <summary>
    /// Completes a request from the process, and sends the response if it is not null.
    /// </summary>
    public void Respond(Frame request, Frame? response)
    {
        var isLog = request.BodyCase == Frame.BodyOneofCase.Log;
        Interlocked.Decrement(ref isLog ? ref _logs : ref _requests);
        if (response is null || request.Id == 0)
        {
            return;
        }

        response.Id = request.Id;
        if (!_channel.Write(response))
        {
            var reason =
                $"The response is {response.CalculateSize()} bytes long; expected at most "
                + $"{_limits.FrameBytesMax}, the maximum frame length. Request less data at a "
                + "time.";
            var refusal = new Refusal { Status = Status.TooLarge, Error = reason };
            _channel.Write(new Frame { Id = request.Id, Refusal = refusal });
        }
    }

    /// <summary>Returns a task that completes when all queued frames have been sent.</summary>
    public Task FlushAsync() => _channel.FlushAsync();

    /// <summary>
    /// Ends the connection and fails all running calls. Only the first reason is kept.
    /// </summary>
    public void Abort(string reason)
    {
        if (Interlocked.CompareExchange(ref _reason, reason, null) is not null)
        {
            return;
        }

        try
        {
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // Ignore the error. The connection has already ended.
        }

        foreach (var (_, call) in _calls)
        {
            call.Fail(new ConnectionLostException(reason));
        }

        _lost.TrySetResult(reason);
    }

    public void Dispose()
    {
        Abort("The node has closed the connection.");
        _socket.Dispose();
    }

    private async Task ReadAsync()
    {
        var reason = "The process closed its connection.";
        try
        {
            do
            {
                Volatile.Write(ref _hasActivity, 1);

                // Holds back outgoing frames while the received frames are handled, so that the outgoing
                // frames are sent with one write.
                _channel.ExpectWriter();
                while (_channel.Take() is { } frame)
                {
                    Receive(frame);
                }

                _channel.OnWriterResumed();
            } while (await _channel.FillAsync(CancellationToken.None));
        }
        catch (ProtocolException e)
        {
            reason = e.Message;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            reason = $"The connection failed: {e.Message}.";
        }

        Abort(reason);
        _channel.Dispose();
    }

    private void Receive(Frame frame)
    {
        Volatile.Write(ref _hasActivity, 1);
        switch (frame.BodyCase)
        {
            case Frame.BodyOneofCase.Result:
                HasCompletedCall |= frame.Result.Status == Status.Completed;

                // The result is ignored if the call has already ended.
                _calls.GetValueOrDefault(frame.Id)?.Complete(frame.Result);
                break;
            case Frame.BodyOneofCase.Log when frame.Log.Call == 0:
                Logged(frame.Log);
                break;
            case Frame.BodyOneofCase.Output:
                _calls
                    .GetValueOrDefault(frame.Output.Call)
                    ?.Requests.AppendOutput(frame.Output.Text);
                break;
            case Frame.BodyOneofCase.Ping:
                _channel.Write(new Frame { Id = frame.Id, Pong = new Pong() });
                break;
            case Frame.BodyOneofCase.Pong:
            case Frame.BodyOneofCase.None:
                // A pong needs no reply. Frames of later protocol versions have unknown types and
                // are ignored.
                break;
            case Frame.BodyOneofCase.Cancel:
                foreach (var (_, call) in _calls)
                {
                    call.Requests.Cancel(frame.Id);
                }

                break;
            case Frame.BodyOneofCase.Prepared:
                Prepared.TrySetResult();
                break;
            default:
                HandleRequest(frame);
                break;
        }
    }

    private void HandleRequest(Frame request)
    {
        if (HostRequests.CallOf(request) is not { } id)
        {
            throw new ProtocolException(
                $"The process sent {request.BodyCase}, which is either unknown or "
                    + "reserved for the node."
            );
        }

        if (request.BodyCase == Frame.BodyOneofCase.Log)
        {
            // Log entries have no reply, so the process cannot detect a backlog. Drop excess entries
            // instead of reporting a protocol error.
            if (Interlocked.Increment(ref _logs) > _requestsMax)
            {
                Interlocked.Decrement(ref _logs);
                return;
            }
        }
        else if (Interlocked.Increment(ref _requests) > _requestsMax)
        {
            throw new ProtocolException(
                $"The process has more than {_requestsMax} unanswered requests. A process must "
                    + "wait for responses before sending more."
            );
        }

        if (_calls.TryGetValue(id, out var call))
        {
            call.Requests.Add(request);
            return;
        }

        var refusal = new Refusal { Status = Status.Cancelled, Error = "The call has ended." };
        Respond(request, new Frame { Refusal = refusal });
    }
}

/// <summary>Creates the channel of a connection.</summary>
/// <param name="socket">Socket of the connection.</param>
/// <param name="limits">Limits of the connection.</param>
/// <param name="broken">Called with the reason when the channel can no longer send.</param>
/// <param name="say">
/// Receives frames that the channel generates on behalf of the process.
/// </param>
internal delegate IFrameChannel OpenChannel(
    Socket socket,
    FrameLimits limits,
    Action<string> broken,
    Action<Frame> say
);
