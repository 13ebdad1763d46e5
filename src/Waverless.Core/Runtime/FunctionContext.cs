using System.Buffers;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Timers;
using EventId = Waverless.Events.EventId;

namespace Waverless.Runtime;

/// <summary>
/// The context of an invocation. A .NET function uses it to access its trigger, keys, locks and
/// other functions. Functions receive the context through a parameter of this type.
/// </summary>
/// <remarks>
/// <para>
/// Thread-safe. Up to 1,000 function calls, lock requests and log calls can run concurrently. Reads
/// and writes run one at a time, in the order in which the function made them. After the invocation
/// has ended, all members throw <see cref="InvalidOperationException"/>. This also applies if the
/// deadline has ended the invocation while the function is still running.
/// </para>
/// <para>
/// Operations that the function's manifest does not declare throw
/// <see cref="InvocationRefusedException"/>. If the function does not catch the exception, the
/// invocation ends with the exception's status. Writes are buffered and committed when the function
/// returns. They are visible to the function's own reads, and are discarded if the function throws.
/// With <c>Commit(CommitMode.Immediate)</c>, each write is committed immediately.
/// </para>
/// </remarks>
public sealed partial class FunctionContext
{
    private readonly ManagedEnvironment _environment;
    private readonly Invocation _call;
    private readonly IInvocationHost _host;
    private readonly CancellationToken _caller;
    private CallGate _gate;
    private DeadlineSource? _deadline;
    private IServiceScope? _scope;
    private KvBatch? _batch;
    private bool _isReleased;

    internal FunctionContext(
        ManagedEnvironment environment,
        Invocation call,
        IInvocationHost host,
        CancellationToken caller
    )
    {
        _environment = environment;
        _call = call;
        _host = host;
        ContentType = call.Function.ContentType;
        _caller = caller;
        Payload = RequestInput.PayloadOf(call);
    }

    /// <summary>Address of the function.</summary>
    public FunctionAddress Address => _call.Address;

    /// <summary>Kind of trigger that started the invocation.</summary>
    public TriggerKind Trigger => _call.Trigger;

    /// <summary>
    /// Key that was written or deleted. Null if the invocation was not started by a key event.
    /// </summary>
    public KvKey? Key =>
        !_call.Trigger.IsKeyTrigger() ? default(KvKey?)
        : _call.Event is { } cause ? new KvKey(cause.Key)
        : new KvKey(_call.Payload.Bytes.ToArray());

    /// <summary>
    /// Scheduled time of the timer. Null if the invocation was not started by a timer.
    /// </summary>
    public TimerFiring? Timer =>
        _call is { Trigger: TriggerKind.Timer, Event: { } cause }
            ? TimerFiring.Decode(cause.Key.Span)
            : null;

    /// <summary>
    /// Id of the event that started the invocation. All attempts have the same id. Null if the
    /// invocation was not started by an event.
    /// </summary>
    public EventId? EventId => _call.Event is null ? null : _call.EventId;

    /// <summary>
    /// Events that started the invocation. Events with the same key are in order. Contains several
    /// events only for functions with <c>batch</c>. Empty if the invocation was not started by an
    /// event.
    /// </summary>
    public IReadOnlyList<FunctionEvent> Events =>
        _call.Window?.Events
        ?? (_call.Event is { } single ? [new FunctionEvent(single, _call.EventId)] : []);

    /// <summary>
    /// Number of the current attempt, starting at 1. Increases with each failed attempt.
    /// </summary>
    public int Attempt => _call.Attempt;

    /// <summary>
    /// Input of the function. For an HTTP request, the input is the body, or the raw query string if
    /// there is no body. For a call or a message, the input is the sender's payload. For a key
    /// trigger, the input is the key. The bytes are valid only until the invocation ends.
    /// </summary>
    public Payload Payload { get; private set; }

    /// <summary>
    /// Service provider of the invocation's own scope. The scope is created on first use and
    /// disposed after the function has ended.
    /// </summary>
    public IServiceProvider Services => Scope.ServiceProvider;

    /// <summary>Media type of the response.</summary>
    /// <value>
    /// Default: the type that the function declares, or null, which derives the media type from the
    /// value that the function returns.
    /// </value>
    public string? ContentType { get; set; }

    internal Invocation Call => _call;

    /// <summary>
    /// The host's JSON options for HTTP responses. Null to use
    /// <see cref="JsonSerializerDefaults.Web"/>.
    /// </summary>
    internal JsonSerializerOptions? HostJson => _environment.Json.Options;

    /// <summary>Named placeholders in the key patterns of the function's triggers.</summary>
    internal KeyPlaceholders Placeholders { get; init; } = KeyPlaceholders.None;

    /// <summary>The entity whose key started the invocation. Null unless a parameter takes it.</summary>
    internal object? TriggerEntity { get; set; }

    /// <summary>
    /// Reads the value of a key into a buffer. Includes the function's own uncommitted writes.
    /// </summary>
    /// <param name="key">
    /// Key declared with <c>Reads</c>, or the key that started the invocation.
    /// </param>
    /// <param name="into">Buffer that receives the value if the key exists.</param>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared, or the store failed.
    /// </exception>
    public async ValueTask<KvRead> GetAsync(KvKey key, IBufferWriter<byte> into)
    {
        await EnterGateAsync();
        try
        {
            return await _host.GetAsync(key, into, WaitToken);
        }
        finally
        {
            _gate.Leave();
        }
    }

    /// <summary>
    /// Reads a page of keys and values. Keys that the function may not read are skipped.
    /// </summary>
    /// <param name="range">
    /// Range to read. It must be within the literal prefix of a declared pattern.
    /// </param>
    /// <exception cref="InvocationRefusedException">
    /// The range is not declared, or the store failed.
    /// </exception>
    public async ValueTask<KvPage> ScanAsync(KvRange range)
    {
        await EnterGateAsync();
        try
        {
            return await _host.ScanAsync(range, WaitToken);
        }
        finally
        {
            _gate.Leave();
        }
    }

    /// <summary>
    /// Opens the value of a key for reading in parts. The value can be a blob or any other value.
    /// Returns null if the key does not exist. Includes the function's own uncommitted writes. The
    /// reader is closed when it is disposed or when the invocation ends.
    /// </summary>
    /// <param name="key">
    /// Key declared with <c>Reads</c>, or the key that started the invocation.
    /// </param>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared, the key was changed concurrently, or the store failed.
    /// </exception>
    public async ValueTask<KvBlobReader?> OpenBlobReadAsync(KvKey key)
    {
        await EnterGateAsync();
        try
        {
            return await _host.OpenBlobReadAsync(key, WaitToken);
        }
        finally
        {
            _gate.Leave();
        }
    }

    /// <summary>
    /// Opens a writer for a new blob. The blob's parts are stored immediately but are not visible.
    /// A batch with <see cref="KvBatch.SetBlob(KvBlob)"/> makes the blob the value of the key. A
    /// blob that is not committed is deleted when the invocation ends.
    /// </summary>
    /// <param name="key">Key declared with <c>Writes</c>.</param>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared or is in another partition.
    /// </exception>
    public async ValueTask<KvBlobWriter> OpenBlobWriteAsync(KvKey key)
    {
        await EnterGateAsync();
        try
        {
            return await _host.OpenBlobWriteAsync(key, WaitToken);
        }
        finally
        {
            _gate.Leave();
        }
    }

    /// <summary>
    /// Writes a batch. The writes are buffered until the function returns, or committed immediately
    /// with <c>Commit(CommitMode.Immediate)</c>. A condition that is not met is reported in the
    /// result.
    /// </summary>
    /// <param name="batch">
    /// Batch to write. The caller may clear and reuse it after the returned task has completed.
    /// </param>
    /// <returns>
    /// The result of the commit. For buffered writes, the status is committed and the revision
    /// number is 0.
    /// </returns>
    /// <exception cref="InvocationRefusedException">
    /// A key is not declared, the keys are in different partitions, the batch is too large, or the
    /// store is overloaded, full or has failed.
    /// </exception>
    public async ValueTask<CommitResult> CommitAsync(KvBatch batch)
    {
        ArgumentNullException.ThrowIfNull(batch);
        DemandCarriedUnchanged();
        await EnterGateAsync();
        try
        {
            return await _host.CommitAsync(batch, WaitToken);
        }
        finally
        {
            _gate.Leave();
        }
    }

    /// <summary>Writes the value of a key, like <see cref="CommitAsync"/>.</summary>
    /// <param name="key">Key declared with <c>Writes</c>.</param>
    /// <param name="value">Value to write. May be empty.</param>
    /// <exception cref="InvocationRefusedException">
    /// The write failed for one of the reasons listed for <see cref="CommitAsync"/>.
    /// </exception>
    public ValueTask SetAsync(KvKey key, ReadOnlySpan<byte> value)
    {
        if (!_gate.TryEnter(Address))
        {
            return CommitQueuedAsync(_gate.EnterAsync(Address), new KvBatch().Set(key, value));
        }

        var batch = _batch ??= new KvBatch();
        try
        {
            batch.Clear();
            batch.Set(key, value);
        }
        catch
        {
            _gate.Leave();
            throw;
        }

        return CommitOneAsync(batch);
    }

    /// <summary>
    /// Deletes a key, like <see cref="CommitAsync"/>. Does nothing if the key does not exist.
    /// </summary>
    /// <param name="key">Key declared with <c>Deletes</c>.</param>
    /// <exception cref="InvocationRefusedException">
    /// The deletion failed for one of the reasons listed for <see cref="CommitAsync"/>.
    /// </exception>
    public ValueTask DeleteAsync(KvKey key)
    {
        if (!_gate.TryEnter(Address))
        {
            return CommitQueuedAsync(_gate.EnterAsync(Address), new KvBatch().Delete(key));
        }

        var batch = _batch ??= new KvBatch();
        try
        {
            batch.Clear();
            batch.Delete(key);
        }
        catch
        {
            _gate.Leave();
            throw;
        }

        return CommitOneAsync(batch);
    }

    /// <summary>Calls another function and waits for its response.</summary>
    /// <remarks>
    /// The called function inherits the deadline and the trace context. It runs outside the
    /// caller's transaction and does not see the caller's uncommitted writes. Calls can run
    /// concurrently. If the caller is retried after a conflict, it must make its calls in the same
    /// order.
    /// </remarks>
    /// <param name="function">
    /// Address of the function to call. That function must declare <c>rpc</c>.
    /// </param>
    /// <param name="payload">Input of the called function.</param>
    /// <param name="idempotencyKey">
    /// Key that prevents duplicate calls. If an app repeats a key for the same function, the call
    /// returns the first response without running the function. Null to run every call.
    /// </param>
    /// <returns>
    /// The result of the call. A failure of the called function is reported in the result.
    /// </returns>
    /// <exception cref="InvocationRefusedException">The call is not allowed.</exception>
    public ValueTask<InvocationResult> CallAsync(
        FunctionAddress function,
        Payload payload = default,
        string? idempotencyKey = null
    ) => CallAsync(function, payload, idempotencyKey, CancellationToken.None);

    /// <summary>
    /// Locks a key. Waits in a fair queue, at most until the deadline. Later commits of the
    /// invocation succeed only while the lock is held. If the lock is lost, the invocation ends
    /// with <c>LockLost</c> and nothing is written.
    /// </summary>
    /// <param name="key">
    /// Key declared with <c>Writes</c>. For a read lock, <c>Reads</c> is sufficient.
    /// </param>
    /// <param name="mode">Whether the lock is exclusive or shared with other readers.</param>
    /// <returns>
    /// The lock. It is released when disposed, or, if the function has buffered writes, when they
    /// are committed. It is also released when the invocation ends.
    /// </returns>
    /// <exception cref="InvocationRefusedException">
    /// The key is not declared, the wait timed out, or the invocation holds too many locks.
    /// </exception>
    public async ValueTask<FunctionLock> LockAsync(KvKey key, LockMode mode = LockMode.Write)
    {
        await BeginConcurrentAsync();
        try
        {
            ValueTask<LockGrant> locking;
            try
            {
                locking = _host.LockAsync(key, mode, Deadline.Token);
            }
            finally
            {
                _gate.Leave();
            }

            return new FunctionLock(this, await locking);
        }
        finally
        {
            _gate.End();
        }
    }

    /// <summary>
    /// Writes a message to the function's log. Messages are truncated at 8 KiB, and the log at 1
    /// MiB per invocation.
    /// </summary>
    /// <param name="level">Severity of the message.</param>
    /// <param name="message">Text of the message.</param>
    public void Log(LogLevel level, string message)
    {
        ArgumentNullException.ThrowIfNull(message);
        _gate.Begin(Address);
        try
        {
            _host.Log(level, message);
        }
        finally
        {
            _gate.End();
        }
    }

    /// <summary>Releases a lock. Does nothing if the invocation has ended.</summary>
    internal void Unlock(int lockId)
    {
        if (!_gate.TryBegin())
        {
            return;
        }

        try
        {
            _host.Unlock(lockId);
        }
        finally
        {
            _gate.End();
        }
    }

    /// <summary>Reads a streamed payload to its end and replaces it with its bytes.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The payload is longer than the function's limit.
    /// </exception>
    internal async ValueTask BufferPayloadAsync()
    {
        if (Payload.Reader is { } reader)
        {
            var bytesMax = _call.Function.Limits.Body;
            var bytes = await PayloadStream.ReadAsync(reader, bytesMax, Address, Deadline.Token);
            Payload = Payload.From(bytes, Payload.ContentType);
            (_host as INodeHost)?.Logs.SetBuffered(Payload);
        }
    }

    private ValueTask EnterGateAsync() =>
        _gate.TryEnter(Address) ? default : new ValueTask(_gate.EnterAsync(Address));

    /// <summary>
    /// Waits for earlier reads and writes. Then registers an operation that can run concurrently with
    /// later operations.
    /// </summary>
    private async ValueTask BeginConcurrentAsync()
    {
        await EnterGateAsync();
        try
        {
            _gate.Begin(Address);
        }
        catch
        {
            _gate.Leave();
            throw;
        }
    }

    private async ValueTask CommitQueuedAsync(Task turn, KvBatch batch)
    {
        await turn;
        await CommitOneAsync(batch);
    }

    private async ValueTask CommitOneAsync(KvBatch batch)
    {
        try
        {
            DemandCarriedUnchanged();
            var result = await _host.CommitAsync(batch, WaitToken);
            if (!result.IsCommitted)
            {
                throw new InvocationRefusedException(
                    InvocationStatus.StorageFailed,
                    $"A write by '{Address}' failed with {result.Status}: "
                        + (result.Reason ?? "it may or may not have taken effect.")
                );
            }
        }
        finally
        {
            _gate.Leave();
        }
    }
}
