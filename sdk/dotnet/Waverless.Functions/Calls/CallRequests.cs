using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Waverless.Functions.Connections;
using Waverless.Processes.Wire;

namespace Waverless.Functions.Calls;

/// <summary>Sends the requests of one call to the node. Thread-safe.</summary>
internal sealed class CallRequests(NodeConnection node, ulong call)
{
    /// <summary>Maximum length of a log message in characters. Longer ones are truncated.</summary>
    public const int LogCharactersMax = 16_384;

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    public ulong Call => call;

    public IReadOnlyDictionary<string, string> Config => node.Config;

    public async Task<GetReply> GetAsync(KvKey key, CancellationToken ct)
    {
        var request = new GetRequest { Call = call, Key = Bytes(key.Utf8) };
        return (await node.Requests.AskAsync(new Frame { Get = request }, ct)).Got;
    }

    public async Task<ScanReply> ScanAsync(ScanRequest request, CancellationToken ct)
    {
        request.Call = call;
        return (await node.Requests.AskAsync(new Frame { Scan = request }, ct)).Scanned;
    }

    public async Task<CommitReply> CommitAsync(CommitRequest batch, CancellationToken ct)
    {
        var request = new CommitRequest { Call = call, Operations = { batch.Operations } };
        return (await node.Requests.AskAsync(new Frame { Commit = request }, ct)).Committed;
    }

    public async Task<KvLock> LockAsync(KvKey key, bool shared, CancellationToken ct)
    {
        var request = new LockRequest
        {
            Call = call,
            Key = Bytes(key.Utf8),
            Shared = shared,
        };
        var reply = (await node.Requests.AskAsync(new Frame { Lock = request }, ct)).Locked;
        return new KvLock(this, reply.Lock, reply.Token);
    }

    public Task UnlockAsync(uint id)
    {
        var request = new UnlockRequest { Call = call, Lock = id };
        return node.Requests.AskAsync(new Frame { Unlock = request }, CancellationToken.None);
    }

    public async Task<Payload> InvokeAsync(
        string function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    )
    {
        var request = new InvokeRequest
        {
            Call = call,
            Function = function,
            ContentType = payload.ContentType ?? "",
            IdempotencyKey = idempotencyKey ?? "",
        };
        if (payload.IsPresent)
        {
            request.Payload = Bytes(payload.Bytes);
        }

        var result = (await node.Requests.AskAsync(new Frame { Invoke = request }, ct)).Result;
        if (result.Status != Status.Completed)
        {
            throw new CallFailedException((FunctionStatus)result.Status, result.Error);
        }

        var type = result.ContentType.Length == 0 ? null : result.ContentType;
        return Payload.From(result.Body.Memory, type);
    }

    public void Log(LogLevel level, string message)
    {
        var entry = new LogEntry
        {
            Call = call,
            Severity = level switch
            {
                LogLevel.Trace => Severity.Trace,
                LogLevel.Debug => Severity.Debug,
                LogLevel.Warning => Severity.Warning,
                LogLevel.Error or LogLevel.Critical => Severity.Error,
                _ => Severity.Information,
            },
            Message = message.Length > LogCharactersMax ? message[..LogCharactersMax] : message,
        };
        node.Log(entry);
    }

    public void ReportProgress(double value, string text)
    {
        var share = double.IsNaN(value) ? 0 : Math.Clamp(value, 0, 1);
        node.Log(
            new LogEntry
            {
                Call = call,
                Progress = (uint)Math.Max(1, Math.Round(share * 1000)),
                Message = text.Length > LogCharactersMax ? text[..LogCharactersMax] : text,
            }
        );
    }

    public void AppendOutput(string text)
    {
        // Throws for half of a surrogate pair, which the protocol would replace.
        _ = StrictUtf8.GetByteCount(text);
        node.Append(new OutputItem { Call = call, Text = text });
    }

    private static ByteString Bytes(ReadOnlyMemory<byte> bytes) =>
        UnsafeByteOperations.UnsafeWrap(bytes);
}
