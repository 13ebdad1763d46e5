using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Serialization;

namespace Waverless.Runtime;

/// <summary>The operations of a function that pass through its <see cref="CallGate"/>.</summary>
internal static class HostCalls
{
    private const int SpareBytesMax = 4_096;

    // The batch of a write that has ended on this thread. Most runs write only one key.
    [ThreadStatic]
    private static KvBatch? t_spare;

    /// <summary>Calls another function. The token can cancel the call before the deadline.</summary>
    public static async ValueTask<InvocationResult> CallFunctionAsync(
        this FunctionContext context,
        FunctionAddress function,
        Payload payload,
        string? idempotencyKey,
        string? partitionKey,
        CancellationToken ct
    )
    {
        context.Resources.DemandCarriedUnchanged();
        using var linked = ct.CanBeCanceled
            ? CancellationTokenSource.CreateLinkedTokenSource(ct, context.NodeToken)
            : null;
        await context.BeginConcurrentAsync();
        try
        {
            ValueTask<InvocationResult> calling;
            try
            {
                // Start the call before leaving the gate. CallAsync numbers each call as it starts, and
                // the numbers must match the order in which the function made the calls.
                var token = linked?.Token ?? context.Resources.InterruptToken;

                // With other runtimes, the context belongs to a grant or to middleware.
                calling = context is { Call.App.Manifest.IsManaged: false, Host: INodeHost node }
                    ? node.CallAsHostAsync(function, payload, idempotencyKey, partitionKey, token)
                    : context.Host.CallAsync(
                        function,
                        payload,
                        idempotencyKey,
                        partitionKey,
                        token
                    );
            }
            finally
            {
                context.Gate.Leave();
            }

            return await calling;
        }
        finally
        {
            context.Gate.End();
        }
    }

    public static async ValueTask<FunctionLock> AcquireLockAsync(
        this FunctionContext context,
        KvKey key,
        LockMode mode,
        CancellationToken ct
    )
    {
        using var linked = ct.CanBeCanceled
            ? CancellationTokenSource.CreateLinkedTokenSource(ct, context.Resources.InterruptToken)
            : null;
        await context.BeginConcurrentAsync();
        try
        {
            ValueTask<LockGrant> locking;
            try
            {
                locking = context.Host.LockAsync(
                    key,
                    mode,
                    linked?.Token ?? context.Resources.InterruptToken
                );
            }
            finally
            {
                context.Gate.Leave();
            }

            return new FunctionLock(context, await locking);
        }
        finally
        {
            context.Gate.End();
        }
    }

    /// <summary>Releases a lock. Does nothing if the invocation has ended.</summary>
    public static void Unlock(this FunctionContext context, int lockId)
    {
        if (!context.Gate.TryBegin())
        {
            return;
        }

        try
        {
            context.Host.Unlock(lockId);
        }
        finally
        {
            context.Gate.End();
        }
    }

    /// <summary>Writes a batch without conditions, or throws.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The write failed for one of the reasons listed for <see cref="FunctionContext.CommitAsync"/>.
    /// </exception>
    public static async ValueTask WriteAsync(this FunctionContext context, KvBatch batch)
    {
        LossPolicy.RefuseStale.Report(batch.Loss);
        batch = batch.MarkFor(context.Call.App);
        await context.Gate.WaitAsync(context.Address);
        await context.CommitOneAsync(batch);
    }

    /// <summary>Passes a batch to the host. The caller must have entered the gate.</summary>
    public static ValueTask<CommitResult> CommitOnHostAsync(
        this FunctionContext context,
        KvBatch batch
    ) =>
        context.TriggerValue is { IsCaptured: true } value
            ? value.CommitAsync(context.Host, batch, context.Resources.WaitToken)
            : context.Host.CommitAsync(batch, context.Resources.WaitToken);

    /// <summary>Writes or deletes one key. Reuses a batch unless another operation is in progress.</summary>
    public static ValueTask WriteKeyAsync(
        this FunctionContext context,
        ref KvBatch? reused,
        KvKey key,
        ReadOnlySpan<byte> value,
        bool isDelete
    )
    {
        if (!context.Gate.TryEnter(context.Address))
        {
            return context.WriteAsync(
                isDelete ? new KvBatch().Delete(key) : new KvBatch().Set(key, value)
            );
        }

        // A buffered write can use the thread's batch, because the transaction copies the write.
        var isBorrowed =
            reused is null
            && key.Span.Length + value.Length <= SpareBytesMax
            && context.Host is InvocationHost { Run.IsAtomic: true };
        var batch = isBorrowed
            ? Interlocked.Exchange(ref t_spare, null) ?? new() { Mapped = new() }
            : reused ??= new();
        try
        {
            batch.Clear();
            _ = isDelete ? batch.Delete(key) : batch.Set(key, value);
        }
        catch
        {
            context.Gate.Leave();
            throw;
        }

        var writing = context.CommitOneAsync(batch);
        if (isBorrowed && writing.IsCompletedSuccessfully)
        {
            t_spare = batch;
        }

        return writing;
    }

    /// <summary>
    /// Runs an operation on the caller's connection. The invocation does not end before the operation,
    /// because the web server then reuses the connection. The operation must observe the token.
    /// </summary>
    public static async ValueTask<T> UseConnectionAsync<T>(
        this FunctionContext context,
        Func<CancellationToken, ValueTask<T>> operation
    )
    {
        // The caller sends its body once, and cannot take back a response.
        context.Call.CanRunAgain = false;
        context.Gate.Begin(context.Address);
        try
        {
            if (context.Host is INodeHost node)
            {
                await node.ConfirmAsync(context.NodeToken);
            }

            return await operation(context.NodeToken);
        }
        finally
        {
            context.Gate.End();
        }
    }

    /// <summary>
    /// Keeps the invocation from ending until the result is disposed. Needed for each direct use of
    /// <see cref="FunctionContext.Host"/> after an asynchronous wait.
    /// </summary>
    /// <exception cref="ObjectDisposedException">The invocation has ended.</exception>
    public static HostUse UseHost(this FunctionContext context) =>
        context.Gate.TryBegin()
            ? new HostUse(context)
            : throw ClosedHost.CreateException(CallGate.Ended(context.Address).Message);

    /// <summary>
    /// Waits for earlier reads and writes. Then registers an operation that can run concurrently with
    /// later operations.
    /// </summary>
    public static async ValueTask BeginConcurrentAsync(this FunctionContext context)
    {
        await context.Gate.WaitAsync(context.Address);
        try
        {
            context.Gate.Begin(context.Address);
        }
        catch
        {
            context.Gate.Leave();
            throw;
        }
    }

    private static async ValueTask CommitOneAsync(this FunctionContext context, KvBatch batch)
    {
        try
        {
            context.Resources.DemandCarriedUnchanged();
            var result = await context.CommitOnHostAsync(batch);
            if (!result.IsCommitted)
            {
                throw new InvocationRefusedException(
                    InvocationStatus.StorageFailed,
                    $"A write by '{context.Address}' failed with {result.Status}: "
                        + (result.Reason ?? "it may or may not have taken effect.")
                );
            }
        }
        finally
        {
            context.Gate.Leave();
        }
    }

    /// <summary>An operation on the host that is in progress.</summary>
    public readonly struct HostUse(FunctionContext context) : IDisposable
    {
        public void Dispose() => context.Gate.End();
    }
}
