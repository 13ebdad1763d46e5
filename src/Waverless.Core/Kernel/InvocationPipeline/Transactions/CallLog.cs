using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Transactions;

/// <summary>
/// Records the calls that an atomic function makes to other functions. Thread-safe.
/// </summary>
/// <remarks>
/// When the invocation runs again, it receives the recorded results instead of repeating the calls.
/// The records survive a restart if <see cref="IsDurable"/> is true.
/// </remarks>
internal sealed class CallLog(Invocation caller) : ICommitParticipant
{
    /// <summary>Maximum size of a call that <see cref="Identify"/> copies instead of hashing it.</summary>
    private const int CopiedBytesMax = 512;

    private static ReadOnlySpan<byte> KeyPrefix => "call/"u8;

    // Creating the native state takes longer than hashing a small payload.
    [ThreadStatic]
    private static IncrementalHash? _idleHash;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, RecordedCall> _calls = [];
    private int _next;
    private int _stored;

    /// <summary>
    /// Whether the recorded calls are also written to the store, so that they survive a restart.
    /// False for a whole batch, because the next attempt may run a different batch.
    /// </summary>
    public bool IsDurable => caller is { Event: not null, Batch: null or { StoresCalls: true } };

    /// <summary>
    /// Whether the store contains records that must be deleted when the event completes.
    /// </summary>
    public bool NeedsCommit =>
        Volatile.Read(ref _stored) > 0 && caller.Batch?.Succeeded(0) != false;

    /// <summary>Whether the caller's commit completes its event. False in a replay.</summary>
    public bool CompletesEvent { get; init; }

    /// <summary>Size of the responses in memory.</summary>
    public long ResultBytes { get; private set; }

    /// <summary>Resets the call counter to 0, so that the invocation can run again.</summary>
    public void Rewind() => _next = 0;

    /// <summary>Returns the number of the next call.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The function has made too many calls.
    /// </exception>
    public int Next()
    {
        var ordinal = Interlocked.Increment(ref _next) - 1;
        return ordinal < TransactionLimits.CallsMax
            ? ordinal
            : throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"'{caller.Address}' called other functions more than "
                    + $"{TransactionLimits.CallsMax} times in one run."
            );
    }

    /// <summary>
    /// Returns the call with the given number from memory. Null if this process has not recorded it.
    /// </summary>
    public RecordedCall? Find(int ordinal)
    {
        lock (_lock)
        {
            return _calls.GetValueOrDefault(ordinal);
        }
    }

    /// <summary>Records a call.</summary>
    public void Record(int ordinal, RecordedCall call)
    {
        lock (_lock)
        {
            ResultBytes +=
                (call.Result?.Body.Length ?? 0)
                - (_calls.GetValueOrDefault(ordinal)?.Result?.Body.Length ?? 0);
            _calls[ordinal] = call;
            _stored += call.DeadlineMs != 0 ? 1 : 0;
        }
    }

    /// <summary>Checks that a call is the same as the recorded one.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The call differs from the recorded one.
    /// </exception>
    public void EnsureMatches(int ordinal, FunctionAddress callee, byte[] hash, RecordedCall known)
    {
        if (!known.Hash.AsSpan().SequenceEqual(hash))
        {
            throw new InvocationRefusedException(
                InvocationStatus.Diverged,
                $"Call {ordinal} from '{caller.Address}' to '{callee}' differs from the same "
                    + "call in an earlier run. Every run must use the same functions and payloads in the "
                    + "same order."
            );
        }
    }

    /// <summary>
    /// Returns the key of a call's record, which is in the caller's home partition.
    /// </summary>
    public byte[] KeyOf(int ordinal)
    {
        var id = caller.EventId;
        return
        [
            .. KeyPrefix,
            .. Encoding.UTF8.GetBytes($"{caller.Address.Function}/{id}/{ordinal}"),
        ];
    }

    /// <summary>
    /// Adds operations that delete the stored call records to the commit that completes the caller's event.
    /// </summary>
    public void Append(Commit commit, PartitionId home, in InvocationResult result)
    {
        foreach (var ordinal in CompletesEvent && NeedsCommit ? Stored() : [])
        {
            commit.Delete(KeyOf(ordinal), KeyArea.System);
        }
    }

    private List<int> Stored()
    {
        lock (_lock)
        {
            return
            [
                .. _calls
                    .Where(call => call.Value.DeadlineMs != 0)
                    .Select(call => call.Key)
                    .Order(),
            ];
        }
    }

    /// <summary>
    /// Returns bytes that are equal only for equal calls: the hash, or a copy of a short call that is never
    /// stored. A copy is longer than a hash.
    /// </summary>
    public byte[] Identify(FunctionAddress callee, in Payload payload, string? partitionKey)
    {
        Span<byte> copy = stackalloc byte[CopiedBytesMax];
        var bytes = payload.Bytes;
        if (
            IsDurable
            || partitionKey is not null
            || !Utf8.TryWrite(
                copy,
                $"{callee.App}/{callee.Function}\0{payload.ContentType}\0",
                out var head
            )
            || head + bytes.Length > CopiedBytesMax
        )
        {
            return HashOf(callee, payload, partitionKey);
        }

        var identity = new byte[head + bytes.Length + RecordedCall.HashBytes];
        copy[..head].CopyTo(identity);
        bytes.CopyTo(identity.AsSpan(head));
        identity[^1] = payload.IsPresent ? (byte)1 : (byte)0;
        return identity;
    }

    /// <summary>Returns the hash of a call's target and payload.</summary>
    public static byte[] HashOf(
        FunctionAddress callee,
        in Payload payload,
        string? partitionKey = null
    )
    {
        var hash = _idleHash ?? IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        _idleHash = null;
        if (partitionKey is not null)
        {
            hash.AppendData(Encoding.UTF8.GetBytes($"{partitionKey.Length}:{partitionKey}"));
        }

        hash.AppendData(Encoding.UTF8.GetBytes($"{callee}\0{payload.ContentType}\0"));
        hash.AppendData([payload.IsPresent ? (byte)1 : (byte)0]);
        foreach (var part in ScriptMarks.IdentityOf(payload.Bytes))
        {
            hash.AppendData(part.Span);
        }

        var result = hash.GetHashAndReset();
        _idleHash = hash;
        return result;
    }
}
