using System.Buffers;
using System.Text;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Testing.Contracts.Runtime;

/// <summary>The host of one invocation. Provides the key <c>from</c> and records writes.</summary>
internal sealed class ContractHost : IInvocationHost
{
    private readonly TaskCompletionSource _ready = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <summary>Completes when the runtime reports that the function starts.</summary>
    public Task Ready => _ready.Task;

    /// <summary>The operations of all commits, as <c>Put key=value</c>.</summary>
    public List<string> Writes { get; } = [];

    /// <summary>Status with which commits are refused. Null to accept them.</summary>
    public InvocationStatus? Refusal { get; init; }

    public void InstanceReady() => _ready.TrySetResult();

    public async ValueTask<KvRead> GetAsync(
        KvKey key,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        // Like a read from another node, which does not complete synchronously.
        await Task.Yield();
        if (key != "from")
        {
            return KvRead.Absent;
        }

        into.Write("tea"u8);
        return new(true, 1, "tea"u8.Length);
    }

    public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct)
    {
        if (Refusal is { } status)
        {
            throw new InvocationRefusedException(status, "The test refuses this write.");
        }

        for (var reader = batch.Commit.Read(); reader.TryRead(out var o); )
        {
            Writes.Add(
                $"{o.Tag} {Encoding.UTF8.GetString(o.Key)}={Encoding.UTF8.GetString(o.Value)}"
            );
        }

        return new(CommitResult.Committed(default));
    }

    public ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct) =>
        throw Unexpected("scan keys");

    public ValueTask<LockGrant> LockAsync(KvKey key, LockMode mode, CancellationToken ct) =>
        throw Unexpected("lock keys");

    public bool Unlock(int lockId) => false;

    public ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    ) => throw Unexpected("call functions");

    public void Log(LogLevel level, string message) { }

    public T Wait<T>(ValueTask<T> call) => call.AsTask().GetAwaiter().GetResult();

    private static NotSupportedException Unexpected(string action) =>
        new($"The functions of the contract's app must not {action}.");
}
