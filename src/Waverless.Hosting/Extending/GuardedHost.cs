using System.Buffers;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Runtime.Managed;

namespace Waverless.Hosting.Extending;

/// <summary>
/// Orders the requests of a custom runtime, and rejects them after the invocation has ended. A run can
/// therefore be abandoned without a race with its final commit. Thread-safe.
/// </summary>
internal sealed class GuardedHost(
    IInvocationHost inner,
    FunctionAddress address,
    CancellationToken ending
) : IInvocationHost, IOutputGate
{
    private CallGate _gate;

    public bool IsClosed => _gate.IsClosed;

    /// <summary>Completes when the HTTP response has ended. Null until the request is forwarded.</summary>
    public Task? Forwarding { get; private set; }

    /// <inheritdoc cref="CallGate.CloseAsync"/>
    public ValueTask CloseAsync(bool isCancelled) => _gate.CloseAsync(isCancelled);

    public ValueTask<KvRead> GetAsync(KvKey key, IBufferWriter<byte> into, CancellationToken ct) =>
        RunExclusiveAsync(() => inner.GetAsync(key, into, ct));

    public ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(
        IReadOnlyCollection<KvKey> keys,
        CancellationToken ct
    ) => RunExclusiveAsync(() => inner.GetManyAsync(keys, ct));

    public ValueTask<KvPage> ScanAsync(KvRange range, CancellationToken ct) =>
        RunExclusiveAsync(() => inner.ScanAsync(range, ct));

    public ValueTask<KvBlobReader?> OpenBlobReadAsync(KvKey key, CancellationToken ct) =>
        RunExclusiveAsync(() => inner.OpenBlobReadAsync(key, ct));

    public ValueTask<KvBlobWriter> OpenBlobWriteAsync(KvKey key, CancellationToken ct) =>
        RunExclusiveAsync(() => inner.OpenBlobWriteAsync(key, ct));

    public ValueTask<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct) =>
        RunExclusiveAsync(() => inner.CommitAsync(batch, ct));

    public ValueTask<LockGrant> LockAsync(KvKey key, LockMode mode, CancellationToken ct) =>
        ConcurrentlyAsync(token => inner.LockAsync(key, mode, token), ct);

    public ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        CancellationToken ct
    ) => ConcurrentlyAsync(token => inner.CallAsync(function, payload, idempotencyKey, token), ct);

    public ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        string? partitionKey,
        CancellationToken ct
    ) =>
        ConcurrentlyAsync(
            token => inner.CallAsync(function, payload, idempotencyKey, partitionKey, token),
            ct
        );

    public ValueTask<InvocationResult> ForwardHttpAsync(
        AppServer server,
        ulong callId,
        CancellationToken ct
    )
    {
        var forwarding = ConcurrentlyAsync(
                token => inner.ForwardHttpAsync(server, callId, token),
                ct
            )
            .AsTask();
        Forwarding ??= forwarding;
        return new(forwarding);
    }

    public string NewJobId(string function, JobOptions options, ReadOnlyMemory<byte> payload) =>
        inner.NewJobId(function, options, payload);

    public bool Unlock(int lockId)
    {
        var isReleased = false;
        IfOpen(() => isReleased = inner.Unlock(lockId));
        return isReleased;
    }

    public void InstanceReady() => IfOpen(inner.InstanceReady);

    public void Log(LogLevel level, string message) => IfOpen(() => inner.Log(level, message));

    public void ReportProgress(double value, string? text) =>
        IfOpen(() => inner.ReportProgress(value, text));

    bool IOutputGate.Append(string text)
    {
        _gate.Begin(address);
        try
        {
            return inner.AppendOutput(text);
        }
        finally
        {
            _gate.End();
        }
    }

    public T Wait<T>(ValueTask<T> call) => inner.Wait(call);

    private void IfOpen(Action request)
    {
        if (!_gate.TryBegin())
        {
            return;
        }

        try
        {
            request();
        }
        finally
        {
            _gate.End();
        }
    }

    private async ValueTask<T> RunExclusiveAsync<T>(Func<ValueTask<T>> request)
    {
        await _gate.WaitAsync(address);
        try
        {
            return await request();
        }
        finally
        {
            _gate.Leave();
        }
    }

    /// <summary>Starts a request in order, and lets later requests run while it waits.</summary>
    private async ValueTask<T> ConcurrentlyAsync<T>(
        Func<CancellationToken, ValueTask<T>> request,
        CancellationToken ct
    )
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, ending);
        _gate.Begin(address);
        try
        {
            ValueTask<T> started;
            await _gate.WaitAsync(address);
            try
            {
                started = request(either.Token);
            }
            finally
            {
                _gate.Leave();
            }

            return await started;
        }
        finally
        {
            _gate.End();
        }
    }
}
