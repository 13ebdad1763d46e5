using System.Buffers;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Calls;

/// <summary>
/// Executes a function's requests through the <see cref="IInvocationHost"/> of its invocation, and
/// creates the replies.
/// </summary>
internal static class HostRequests
{
    /// <summary>
    /// Returns the id of the call that a request belongs to. Null if the frame is not a request.
    /// </summary>
    public static ulong? CallOf(Frame frame) =>
        frame.BodyCase switch
        {
            Frame.BodyOneofCase.Get => frame.Get.Call,
            Frame.BodyOneofCase.Scan => frame.Scan.Call,
            Frame.BodyOneofCase.Commit => frame.Commit.Call,
            Frame.BodyOneofCase.Lock => frame.Lock.Call,
            Frame.BodyOneofCase.Unlock => frame.Unlock.Call,
            Frame.BodyOneofCase.Invoke => frame.Invoke.Call,
            Frame.BodyOneofCase.Log => frame.Log.Call,
            _ => null,
        };

    /// <summary>Executes a request. Returns null if the request has no reply.</summary>
    /// <exception cref="InvocationRefusedException">The host rejected the request.</exception>
    /// <exception cref="ArgumentException">
    /// The request contains an invalid name or number.
    /// </exception>
    /// <exception cref="FormatException">The request contains an invalid address.</exception>
    /// <exception cref="OverflowException">
    /// The request contains a time span that is too long.
    /// </exception>
    public static ValueTask<Frame?> HandleAsync(
        Frame request,
        string app,
        IInvocationHost host,
        CancellationToken ct
    ) =>
        request.BodyCase switch
        {
            Frame.BodyOneofCase.Get => GetAsync(request.Get, host, ct),
            Frame.BodyOneofCase.Scan => ScanAsync(request.Scan, host, ct),
            Frame.BodyOneofCase.Commit => CommitAsync(request.Commit, host, ct),
            Frame.BodyOneofCase.Lock => LockAsync(request.Lock, host, ct),
            Frame.BodyOneofCase.Unlock => new(Unlock(request.Unlock, host)),
            Frame.BodyOneofCase.Invoke => InvokeAsync(request.Invoke, app, host, ct),
            _ => new(Log(request.Log, host)),
        };

    /// <summary>Returns the log level of an entry. Unknown severities become Information.</summary>
    public static LogLevel LevelOf(LogEntry entry) =>
        entry.Severity switch
        {
            Severity.Trace => LogLevel.Trace,
            Severity.Debug => LogLevel.Debug,
            Severity.Warning => LogLevel.Warning,
            Severity.Error => LogLevel.Error,
            _ => LogLevel.Information,
        };

    private static async ValueTask<Frame?> GetAsync(
        GetRequest request,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await host.GetAsync(Key(request.Key), into, ct);
        return new Frame
        {
            Got = new GetReply
            {
                Found = read.Found,
                Revision = read.Number,
                Value = UnsafeByteOperations.UnsafeWrap(into.WrittenMemory),
            },
        };
    }

    private static async ValueTask<Frame?> ScanAsync(
        ScanRequest request,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var limit = request.Limit is 0 or > int.MaxValue ? int.MaxValue : (int)request.Limit;
        var range = request.To.IsEmpty
            ? KvRange.Prefix(Key(request.From), limit)
            : new KvRange(Key(request.From), Key(request.To), limit);
        range = range with { Reverse = request.Reverse, IsKeysOnly = request.KeysOnly };
        if (!request.After.IsEmpty)
        {
            range = range.ContinueAt(Key(request.After));
        }

        var page = await host.ScanAsync(range, ct);
        var reply = new ScanReply();
        foreach (var entry in page.Entries)
        {
            reply.Entries.Add(
                new Entry
                {
                    Key = UnsafeByteOperations.UnsafeWrap(entry.Key.Utf8),
                    Value = UnsafeByteOperations.UnsafeWrap(entry.Value),
                    Revision = entry.Number,
                }
            );
        }

        reply.Next = page.Next is { } next
            ? UnsafeByteOperations.UnsafeWrap(next.Utf8)
            : ByteString.Empty;
        return new Frame { Scanned = reply };
    }

    private static async ValueTask<Frame?> CommitAsync(
        CommitRequest request,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var result = await host.CommitAsync(BatchReader.Read(request), ct);
        if (result.Status is CommitStatus.Rejected or CommitStatus.Unknown)
        {
            throw new InvocationRefusedException(
                InvocationStatus.StorageFailed,
                result.Reason ?? $"The commit ended with status {result.Status}."
            );
        }

        return new Frame
        {
            Committed = new CommitReply
            {
                Committed = result.IsCommitted,
                Revision = result.Revision.Number,
                FailedCondition = (uint)Math.Max(0, result.FailedCondition),
            },
        };
    }

    private static async ValueTask<Frame?> LockAsync(
        LockRequest request,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var mode = request.Shared ? LockMode.Read : LockMode.Write;
        var grant = await host.LockAsync(Key(request.Key), mode, ct);
        return new Frame
        {
            Locked = new LockReply { Lock = (uint)grant.Id, Token = grant.Token.Number },
        };
    }

    private static Frame Unlock(UnlockRequest request, IInvocationHost host) =>
        new() { Unlocked = new UnlockReply { Released = host.Unlock((int)request.Lock) } };

    private static async ValueTask<Frame?> InvokeAsync(
        InvokeRequest request,
        string app,
        IInvocationHost host,
        CancellationToken ct
    )
    {
        var function = request.Function.Contains('/', StringComparison.Ordinal)
            ? FunctionAddress.Parse(request.Function)
            : new FunctionAddress(app, request.Function);
        var type = request.ContentType.Length == 0 ? null : request.ContentType;
        var payload = request.HasPayload ? Payload.From(request.Payload.Memory, type) : default;
        var key = request.IdempotencyKey.Length == 0 ? null : request.IdempotencyKey;
        var result = await host.CallAsync(function, payload, key, ct);
        if (result.Throttle is { } later)
        {
            // SDKs pass a refusal on with its status, but report a failed call as their own failure.
            throw new InvocationRefusedException(result.Status, result.Error ?? "")
            {
                Throttle = later,
            };
        }

        var reply = new Result
        {
            Status = StatusMap.ToWire(result.Status),
            Body = UnsafeByteOperations.UnsafeWrap(result.Body),
            ContentType = result.ContentType ?? "",
            Error = result.Error ?? "",
        };
        if (result.HttpStatus >= 400)
        {
            // Reports an HTTP error status as a failure, because callers treat the body of a STATUS_COMPLETED
            // reply as the function's normal response.
            reply.Status = Status.Failed;
            reply.HttpStatus = (uint)result.HttpStatus;
            reply.Error = $"The function responded with status {result.HttpStatus}: {result.Text}";
        }

        return new Frame { Result = reply };
    }

    private static Frame? Log(LogEntry entry, IInvocationHost host)
    {
        if (entry.Progress == 0)
        {
            host.Log(LevelOf(entry), entry.Message);
        }
        else
        {
            host.ReportProgress(
                entry.Progress / 1000.0,
                entry.Message.Length == 0 ? null : entry.Message
            );
        }

        return null;
    }

    private static KvKey Key(ByteString key) => new(key.Memory);
}
