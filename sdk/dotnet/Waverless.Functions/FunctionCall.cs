using System.Runtime.CompilerServices;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Waverless.Functions.Calls;
using Waverless.Processes.Wire;

namespace Waverless.Functions;

/// <summary>
/// One call of a function: its input, and the operations that the function can perform on the node.
/// </summary>
/// <remarks>
/// The manifest declares which keys and functions can be used. Operations throw
/// <see cref="RequestRefusedException"/> if the node rejects them, or if the call has already
/// ended. The class is thread-safe. The node executes the operations of one call one after the
/// other.
/// </remarks>
public sealed class FunctionCall
{
    private readonly Call _call;
    private readonly CallRequests _requests;
    private FunctionResponse? _response;

    internal FunctionCall(
        Call call,
        CallRequests requests,
        IServiceProvider services,
        CancellationToken cancelled
    )
    {
        (_call, _requests) = (call, requests);
        (Services, Cancelled) = (services, cancelled);
        Payload = call.HasPayload
            ? Payload.From(call.Payload.Memory, OrNull(call.ContentType))
            : default;
        Request = call.Request is { } request ? new FunctionRequest(request) : null;
    }

    /// <summary>Adds the status and headers that the function has set.</summary>
    internal Result Complete(Result result)
    {
        _response?.WriteTo(result);
        return result;
    }

    /// <summary>Id of the call in the protocol.</summary>
    internal ulong Id => _requests.Call;

    /// <summary>Name of the function in the manifest.</summary>
    public string Function => _call.Function;

    /// <summary>
    /// Payload of the call. Absent for HTTP requests to the process's own endpoint, because the
    /// request contains it.
    /// </summary>
    public Payload Payload { get; }

    /// <summary>Payload as text. Empty if there is none.</summary>
    public string Text => Payload.Text;

    /// <summary>Trigger of the call.</summary>
    public FunctionTrigger Trigger => (FunctionTrigger)_call.Trigger;

    /// <summary>
    /// HTTP request that started the call. If the request is processed later, the trigger is
    /// <see cref="FunctionTrigger.Message"/>, and headers with credentials are missing.
    /// </summary>
    /// <value>
    /// Null for all other triggers, and for HTTP requests to the process's own endpoint.
    /// </value>
    public FunctionRequest? Request { get; }

    /// <summary>Status and headers of the HTTP response. Other callers ignore the headers.</summary>
    public FunctionResponse Response => _response ??= new FunctionResponse();

    /// <summary>Timer that started the call. Null for all other triggers.</summary>
    public TimerFiring? Timer =>
        _call.Timer is { } timer
            ? new TimerFiring(
                timer.Name,
                DateTimeOffset.FromUnixTimeMilliseconds((long)timer.ScheduledMs),
                (int)timer.Missed
            )
            : null;

    /// <summary>
    /// Key that was written or deleted. Empty if the call was not triggered by a key.
    /// </summary>
    public KvKey Key => new(_call.Key.Memory);

    /// <summary>
    /// Revision of the commit that wrote or deleted the key. 0 if the call was not triggered by a
    /// key.
    /// </summary>
    public ulong Revision => _call.Revision;

    /// <summary>
    /// Value that was written or deleted. Null unless the trigger has <c>value: at_event</c>.
    /// </summary>
    public ReadOnlyMemory<byte>? Value => _call.HasValue ? _call.Value.Memory : null;

    /// <summary>
    /// Id of the event that triggered the call. It is the same in all attempts. Empty for HTTP, RPC
    /// and calls from the host.
    /// </summary>
    public string EventId => _call.EventId;

    /// <summary>Number of the attempt, from 1.</summary>
    public int Attempt => (int)_call.Attempt;

    /// <summary>
    /// Time from the start of the call until <see cref="Cancelled"/> is cancelled.
    /// <see cref="Timeout.InfiniteTimeSpan"/> for HTTP requests to the process's own endpoint.
    /// </summary>
    public TimeSpan TimeLimit =>
        _call.TimeoutMs == 0
            ? Timeout.InfiniteTimeSpan
            : TimeSpan.FromMilliseconds(_call.TimeoutMs);

    /// <summary>Cancelled at the deadline, or when the caller has disconnected.</summary>
    public CancellationToken Cancelled { get; }

    /// <summary>
    /// The <c>traceparent</c> value of W3C Trace Context. Empty if there is none.
    /// </summary>
    public string TraceParent => _call.Traceparent;

    /// <summary>
    /// The <c>tracestate</c> value of W3C Trace Context, to be sent together with
    /// <see cref="TraceParent"/>. Empty if there is none. <see cref="HttpClient"/> sends both
    /// automatically, because they belong to the current activity.
    /// </summary>
    public string TraceState => _call.Tracestate;

    /// <summary>Tenant or other group of the call. Empty if there is none.</summary>
    public string FairnessKey => _call.FairnessKey;

    /// <summary>Priority of the call, which its messages inherit.</summary>
    public MessagePriority Priority => (MessagePriority)_call.Priority;

    /// <summary>
    /// Number of the invocation, as in the node's log. 0 for HTTP requests to the process's own
    /// endpoint.
    /// </summary>
    public ulong Invocation => _call.Invocation;

    /// <summary>Settings from <c>config</c> in the manifest.</summary>
    public IReadOnlyDictionary<string, string> Config => _requests.Config;

    /// <summary>Services for this call. Scoped services are disposed when the call ends.</summary>
    public IServiceProvider Services { get; }

    /// <summary>Reads a key, including writes of the function that are not committed yet.</summary>
    /// <param name="key">Key to read.</param>
    /// <param name="ct">Cancels the request.</param>
    /// <returns>The entry. Null if the key does not exist.</returns>
    public async Task<KvEntry?> GetAsync(KvKey key, CancellationToken ct = default)
    {
        var reply = await _requests.GetAsync(key, ct);
        return reply.Found ? new KvEntry(key, reply.Value.Memory, reply.Revision) : null;
    }

    /// <summary>
    /// Reads keys in order, in pages. Each page is a snapshot. Keys that the function may not read
    /// are left out.
    /// </summary>
    /// <param name="from">
    /// Prefix of the keys. With <see cref="ScanOptions.To"/>, the first key of the range.
    /// </param>
    /// <param name="options">
    /// Range, order and limit. Null to read all keys with the prefix in ascending order.
    /// </param>
    /// <param name="ct">Cancels the scan.</param>
    public async IAsyncEnumerable<KvEntry> ScanAsync(
        KvKey from,
        ScanOptions? options = null,
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        options ??= new ScanOptions();
        var after = ByteString.Empty;
        for (var left = options.Limit; left > 0; )
        {
            var request = new ScanRequest
            {
                From = UnsafeByteOperations.UnsafeWrap(from.Utf8),
                To = UnsafeByteOperations.UnsafeWrap(options.To?.Utf8 ?? default),
                Limit = left == int.MaxValue ? 0 : (uint)left,
                Reverse = options.Reverse,
                KeysOnly = options.KeysOnly,
                After = after,
            };
            var page = await _requests.ScanAsync(request, ct);
            foreach (var entry in page.Entries)
            {
                yield return new KvEntry(
                    new KvKey(entry.Key.Memory),
                    entry.Value.Memory,
                    entry.Revision
                );
            }

            left = page.Next.IsEmpty ? 0 : left - page.Entries.Count;
            after = page.Next;
        }
    }

    /// <summary>
    /// Commits a batch. Either all of its operations take effect or none. With <c>commit:
    /// atomic</c>, they take effect when the function completes, and with <c>commit: immediate</c>,
    /// immediately.
    /// </summary>
    /// <param name="batch">Batch to commit. It can be used again.</param>
    /// <param name="ct">
    /// Cancels the request. A commit that has already happened is not undone.
    /// </param>
    public async Task<CommitResult> CommitAsync(KvBatch batch, CancellationToken ct = default)
    {
        var reply = await _requests.CommitAsync(batch.Request, ct);
        var failed = reply.Committed ? -1 : (int)reply.FailedCondition;
        return new CommitResult(reply.Committed, reply.Revision, failed);
    }

    /// <summary>Writes a value.</summary>
    /// <param name="key">Key to write.</param>
    /// <param name="value">Value to write. Its content type is not stored.</param>
    /// <param name="ct">
    /// Cancels the request. A write that has already happened is not undone.
    /// </param>
    public Task SetAsync(KvKey key, Payload value, CancellationToken ct = default) =>
        CommitAsync(new KvBatch().Set(key, value), ct);

    /// <summary>Deletes a key. Has no effect if the key does not exist.</summary>
    /// <param name="key">Key to delete.</param>
    /// <param name="ct">
    /// Cancels the request. A deletion that has already happened is not undone.
    /// </param>
    public Task DeleteAsync(KvKey key, CancellationToken ct = default) =>
        CommitAsync(new KvBatch().Delete(key), ct);

    /// <summary>
    /// Acquires a lock, and waits for it until the deadline at most. With <c>commit: atomic</c>, do
    /// not release the lock yourself: the protected writes are committed when the function
    /// completes, which also releases the lock.
    /// </summary>
    /// <param name="key">Key to lock.</param>
    /// <param name="shared">
    /// True for a read lock, which several calls can hold. False for a write lock.
    /// </param>
    /// <param name="ct">Cancels waiting for the lock.</param>
    public Task<KvLock> LockAsync(KvKey key, bool shared = false, CancellationToken ct = default) =>
        _requests.LockAsync(key, shared, ct);

    /// <summary>Calls another function and waits for its response.</summary>
    /// <param name="function">
    /// Address in the form <c>app/function</c>, or the name of a function of the same app.
    /// </param>
    /// <param name="payload">Payload of the call.</param>
    /// <param name="idempotencyKey">
    /// Key that identifies the call. Repeated calls from the same app to the same function with the
    /// same key run only once. Null to run every call.
    /// </param>
    /// <param name="ct">Cancels the called function.</param>
    /// <exception cref="CallFailedException">The called function did not complete.</exception>
    public Task<Payload> InvokeAsync(
        string function,
        Payload payload = default,
        string? idempotencyKey = null,
        CancellationToken ct = default
    ) => _requests.InvokeAsync(function, payload, idempotencyKey, ct);

    /// <summary>Writes a message to the node's log, with the id of this call.</summary>
    /// <param name="level">Log level.</param>
    /// <param name="message">
    /// Message with up to 16,384 characters. Longer ones are truncated.
    /// </param>
    public void Log(LogLevel level, string message) => _requests.Log(level, message);

    /// <summary>
    /// Reports the progress of a job. Has no effect if the call does not run as a job.
    /// </summary>
    /// <param name="value">Progress from 0 to 1. Other values are limited to this range.</param>
    /// <param name="text">Text that describes the progress, for example <c>Reading row 400</c>.</param>
    public void ReportProgress(double value, string text = "") =>
        _requests.ReportProgress(value, text);

    /// <summary>Appends a text to the output of the job or the calling workflow, if there is one.</summary>
    /// <param name="text">The item. More than 64 KiB fail the attempt.</param>
    public void AppendOutput(string text) => _requests.AppendOutput(text);

    private static string? OrNull(string text) => text.Length == 0 ? null : text;
}
