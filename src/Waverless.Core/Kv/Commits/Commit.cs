using System.Buffers.Binary;
using Waverless.Events;

namespace Waverless.Kv;

/// <summary>
/// A set of changes to one partition. The conditions, mutations, events and completions of a commit
/// take effect together or not at all. Partitions can only be changed by commits. Not thread-safe.
/// Can be reused after <see cref="Clear"/>.
/// </summary>
/// <remarks>
/// <para>
/// The object keeps its operations in encoded form. Logs and messages between nodes contain the
/// bytes of <see cref="Encoded"/>.
/// </para>
/// <para>
/// Layout, little-endian, with sizes in bytes: version (1), flags (1), reserved (2), operation
/// count (4), client (8), sequence (8), store time in Unix milliseconds (8), catalog version (8),
/// and then the operations. Each operation consists of a <see cref="CommitTag"/> byte and its
/// fields. The high bit of that byte marks a key of the system area. Numbers are encoded as LEB128,
/// and byte strings have their length as a prefix.
/// </para>
/// </remarks>
public sealed partial class Commit
{
    internal const byte Version = 1;
    internal const int HeaderBytes = 40;

    /// <summary>
    /// Bit in the first byte of an operation that marks a key of the system area.
    /// </summary>
    internal const byte SystemBit = 0x80;

    // Maximum size of a buffer that is kept for reuse. A commit with the largest allowed value fits
    // within this size. Allocating a new buffer for each such commit would cause full garbage
    // collections.
    private const int KeptBytesMax = (1024 + 256) * 1024;

    private byte[] _buffer = new byte[256];
    private int _length = HeaderBytes;

    /// <summary>Creates an empty commit.</summary>
    public Commit() => _buffer[0] = Version;

    /// <summary>Number of operations.</summary>
    public int OperationCount { get; private set; }

    /// <summary>Number of conditions.</summary>
    public int ConditionCount { get; private set; }

    /// <summary>Number of puts and deletes.</summary>
    public int MutationCount { get; private set; }

    /// <summary>
    /// Number of events that the commit creates or accepts from other partitions. These events are
    /// numbered from 0 within the commit.
    /// </summary>
    public int EventCount { get; private set; }

    /// <summary>
    /// Number of operations that complete, reschedule, dead-letter or send events, or that set a cursor.
    /// </summary>
    public int CompletionCount { get; private set; }

    /// <summary>Number of conditions and mutations in the system area.</summary>
    internal int SystemCount { get; private set; }

    /// <summary>Whether the commit writes values that expire.</summary>
    internal bool HasDeadlines { get; private set; }

    /// <summary>Whether the store must read existing data to apply the commit.</summary>
    public bool ReadsBeforeWrite { get; private set; }

    /// <summary>
    /// Whether the commit comes from host code. Commits from host code are rejected when the backlog
    /// of events reaches its soft limit. Not encoded.
    /// </summary>
    internal bool IsRoot { get; set; }

    /// <summary>
    /// This node's ownership of the partition, used as a fence when the node processes events. The
    /// commit is rejected if the ownership has ended, for example after a partition move. Null if no
    /// check is needed. Not encoded.
    /// </summary>
    internal PartitionOwnership? Ownership { get; set; }

    /// <summary>
    /// Database transaction of the function, which takes effect together with the commit. Null if
    /// there is none. Not encoded.
    /// </summary>
    internal Logs.ISharedTransaction? Transaction { get; set; }

    /// <summary>
    /// Receives the result of the commit before the commit is durable. Null if the caller waits until the
    /// commit is durable. Not encoded.
    /// </summary>
    internal EarlyResult? Early { get; set; }

    /// <summary>
    /// Set if the caller runs on a guest thread, which is allowed to block while the commit is written to
    /// disk. Otherwise null. Not encoded.
    /// </summary>
    internal Waverless.Concurrency.IGuestThreads? GuestThreads { get; set; }

    /// <summary>
    /// Whether the calling thread-pool thread may block until the commit has ended. Blocking on the
    /// disk write saves two thread switches. Not encoded.
    /// </summary>
    internal bool MayBlock { get; set; }

    /// <summary>Id by which the store detects that a commit is repeated.</summary>
    public CommandId CommandId { get; private set; }

    /// <summary>Store time of the commit in Unix milliseconds.</summary>
    public long StoreTimeMs { get; private set; }

    /// <summary>The encoded commit. Valid until this object is changed.</summary>
    public ReadOnlySpan<byte> Encoded => _buffer.AsSpan(0, _length);

    /// <summary>Size of the encoded commit in bytes.</summary>
    public int EncodedBytes => _length;

    /// <summary>Returns a reader for the operations.</summary>
    public CommitReader Read() => new(_buffer.AsSpan(HeaderBytes, _length - HeaderBytes));

    /// <summary>Removes all operations, so that the object and its buffer can be reused.</summary>
    public void Clear()
    {
        if (_buffer.Length > KeptBytesMax)
        {
            _buffer = new byte[256];
        }

        _buffer.AsSpan(0, HeaderBytes).Clear();
        _buffer[0] = Version;
        _length = HeaderBytes;
        OperationCount = ConditionCount = MutationCount = EventCount = CompletionCount = 0;
        SystemCount = 0;
        ReadsBeforeWrite = HasDeadlines = false;
        CommandId = default;
        StoreTimeMs = 0;
        IsRoot = false;
        Ownership = null;
        Transaction = null;
        Early = null;
        GuestThreads = null;
        MayBlock = false;
    }

    /// <summary>Sets the command id, store time and catalog version.</summary>
    /// <param name="commandId">
    /// Id that lets the store detect a retried commit. Pass <c>default</c> if the commit is never
    /// retried.
    /// </param>
    /// <param name="storeTimeMs">Store time of the commit in Unix milliseconds.</param>
    /// <param name="catalogVersion">
    /// Version of the catalog that determined which functions the commit triggers.
    /// </param>
    public void Stamp(CommandId commandId, long storeTimeMs, ulong catalogVersion)
    {
        CommandId = commandId;
        StoreTimeMs = storeTimeMs;
        var header = _buffer.AsSpan(0, HeaderBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(header[8..], commandId.Client);
        BinaryPrimitives.WriteUInt64LittleEndian(header[16..], commandId.Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(header[24..], storeTimeMs);
        BinaryPrimitives.WriteUInt64LittleEndian(header[32..], catalogVersion);
    }

    /// <summary>Sets the id that the store uses to detect duplicates of this commit.</summary>
    internal void SetCommandId(CommandId commandId)
    {
        CommandId = commandId;
        BinaryPrimitives.WriteUInt64LittleEndian(_buffer.AsSpan(8), commandId.Client);
        BinaryPrimitives.WriteUInt64LittleEndian(_buffer.AsSpan(16), commandId.Sequence);
    }

    /// <summary>
    /// Replaces the store time of a forwarded commit with the store time of the partition's owner.
    /// </summary>
    internal void Restamp(long storeTimeMs)
    {
        StoreTimeMs = storeTimeMs;
        BinaryPrimitives.WriteInt64LittleEndian(_buffer.AsSpan(24), storeTimeMs);
    }

    /// <summary>Appends all operations of another commit. The command id does not change.</summary>
    /// <param name="other">The other commit.</param>
    public void Append(Commit other)
    {
        ArgumentNullException.ThrowIfNull(other);
        var operations = other.Encoded[HeaderBytes..];
        Reserve(operations.Length);
        operations.CopyTo(_buffer.AsSpan(_length));
        _length += operations.Length;
        OperationCount += other.OperationCount;
        ConditionCount += other.ConditionCount;
        MutationCount += other.MutationCount;
        EventCount += other.EventCount;
        CompletionCount += other.CompletionCount;
        SystemCount += other.SystemCount;
        ReadsBeforeWrite |= other.ReadsBeforeWrite;
        HasDeadlines |= other.HasDeadlines;
        Ownership ??= other.Ownership;
        WriteCount();
    }

    /// <summary>
    /// Returns the current position in the commit. <see cref="ResetTo"/> removes all operations
    /// that are added after it.
    /// </summary>
    internal CommitMark Mark() =>
        new()
        {
            Length = _length,
            Operations = OperationCount,
            Conditions = ConditionCount,
            Mutations = MutationCount,
            Events = EventCount,
            Completions = CompletionCount,
            SystemCount = SystemCount,
            ReadsBeforeWrite = ReadsBeforeWrite,
            HasDeadlines = HasDeadlines,
        };

    /// <summary>Removes all operations that were added after the mark.</summary>
    internal void ResetTo(CommitMark mark)
    {
        _length = mark.Length;
        OperationCount = mark.Operations;
        ConditionCount = mark.Conditions;
        MutationCount = mark.Mutations;
        EventCount = mark.Events;
        CompletionCount = mark.Completions;
        SystemCount = mark.SystemCount;
        ReadsBeforeWrite = mark.ReadsBeforeWrite;
        HasDeadlines = mark.HasDeadlines;
        WriteCount();
    }
}
