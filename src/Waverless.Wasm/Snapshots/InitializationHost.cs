using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Wasm.Snapshots;

/// <summary>The host of a guest before its snapshot, which can only log and wait.</summary>
internal sealed class InitializationHost(string app, ILogger logger) : IInvocationHost
{
    public void Log(LogLevel level, string message) =>
        Wasm.Log.InitializationOutput(logger, app, message);

    [SuppressMessage(
        "Usage",
        "VSTHRD002",
        Justification = "The initialization has a thread of its own."
    )]
    public T Wait<T>(ValueTask<T> call) => call.AsTask().GetAwaiter().GetResult();

    public ValueTask<KvRead> GetAsync(KvKey key, IBufferWriter<byte> into, CancellationToken ct) =>
        throw Refuse();

    public ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct) => throw Refuse();

    public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct) =>
        throw Refuse();

    public ValueTask<LockGrant> LockAsync(KvKey key, LockMode mode, CancellationToken ct) =>
        throw Refuse();

    public bool Unlock(int lockId) => false;

    public ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    ) => throw Refuse();

    private static NotSupportedException Refuse() => new("Keys and calls need an invocation.");
}
