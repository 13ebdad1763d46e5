using System.Buffers.Binary;
using Waverless.Kv;
using Waverless.Storage.Apply;
using Waverless.Storage.Keyspaces;

namespace Waverless.Storage.Engine;

/// <summary>
/// Reads and writes the header of a keyspace: its format version and incarnation.
/// </summary>
internal static class StoreHeader
{
    /// <summary>
    /// Storage format of a store without objects. This release also reads all older formats.
    /// </summary>
    /// <remarks>
    /// Format 2 added value deadlines and system records. Format 3 added counts of timers and delayed
    /// messages. These counts are computed when an older partition is opened. Format 4 added the
    /// committing invocation to the change log.
    /// </remarks>
    public const uint FormatVersion = 4;

    /// <summary>Format of a store that has had references to objects.</summary>
    public const uint ObjectsFormat = 5;

    private const byte HeaderName = 0;
    private const int KeyBytes = PartitionKeys.PrefixBytes + 1;
    private const int ValueBytes = 2 * sizeof(uint);
    private const int IdBytes = 16;

    /// <summary>
    /// Reads the identity of a store, or creates the store. Upgrades an older format, so that older
    /// releases can no longer open the store. Assigns an id if the store has none.
    /// </summary>
    /// <param name="keyspace">Keyspace that contains the header.</param>
    /// <param name="place">Name of the store in errors.</param>
    /// <param name="now">The time of the engine's clock.</param>
    /// <param name="newId">Returns a random id.</param>
    /// <exception cref="StorageException">
    /// The header is damaged or has a newer format, or the write failed.
    /// </exception>
    public static StoreIdentity Open(
        IKeyspace keyspace,
        string place,
        DateTimeOffset now,
        Func<Guid> newId
    )
    {
        var (format, known) = Read(keyspace, place);
        var isNew = format == 0;
        var incarnation = isNew ? StoreIdentity.NextIncarnation(now, previous: 0) : known;
        var stored = NodeRecord.Read(keyspace, NodeRecord.StoreId);
        if (format >= FormatVersion && stored is { Length: IdBytes })
        {
            return new StoreIdentity(incarnation, new Guid(stored), isNew);
        }

        var id = stored is { Length: IdBytes } ? new Guid(stored) : newId();
        var batch = new RecordBatch();
        Add(batch, Math.Max(format, FormatVersion), incarnation);
        NodeRecord.Put(batch, NodeRecord.StoreId, id.ToByteArray());
        var outcome = keyspace.Write(batch, sync: true);
        if (outcome.IsWritten)
        {
            return new StoreIdentity(incarnation, id, isNew);
        }

        // The store's new id could not be written, for example because the disk is full. If the
        // format is current, open the store without an id, so that its data can still be read.
        return format >= FormatVersion
            ? new StoreIdentity(incarnation, Guid.Empty, IsNew: false)
            : throw new StorageException(
                StorageError.FolderUnusable,
                $"storage: {place} cannot be written: {outcome.Reason}"
            );
    }

    /// <summary>
    /// Returns the incarnation of a store without changing the store. 0 if there is no store.
    /// </summary>
    /// <exception cref="StorageException">The header is damaged or has a newer format.</exception>
    public static uint Incarnation(IKeyspace keyspace, string place) =>
        Read(keyspace, place).Incarnation;

    /// <summary>Returns the format of a keyspace. 0 if it has no header.</summary>
    public static uint FormatOf(IKeyspace keyspace)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        WriteKey(key);
        Span<byte> header = stackalloc byte[ValueBytes];
        return keyspace.Get(key, header) == ValueBytes
            ? BinaryPrimitives.ReadUInt32LittleEndian(header)
            : 0;
    }

    /// <summary>Writes a header and replaces the existing one.</summary>
    public static WriteOutcome Write(IKeyspace keyspace, uint format, uint incarnation)
    {
        var batch = new RecordBatch();
        Add(batch, format, incarnation);
        return keyspace.Write(batch, sync: true);
    }

    /// <summary>Adds a header to a batch.</summary>
    public static void Add(RecordBatch batch, uint format, uint incarnation)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        WriteKey(key);
        Span<byte> header = stackalloc byte[ValueBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(header, format);
        BinaryPrimitives.WriteUInt32LittleEndian(header[sizeof(uint)..], incarnation);
        batch.Put(key, header);
    }

    /// <summary>Reads the format and incarnation. Both are 0 if there is no header.</summary>
    private static (uint Format, uint Incarnation) Read(IKeyspace keyspace, string place)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        WriteKey(key);
        Span<byte> header = stackalloc byte[ValueBytes];
        var length = keyspace.Get(key, header);
        if (length < 0)
        {
            return default;
        }

        var format = length == ValueBytes ? BinaryPrimitives.ReadUInt32LittleEndian(header) : 0;
        if (format == 0)
        {
            throw new StorageException(
                StorageError.Corrupted,
                $"storage: {place} has a header of {length} bytes; expected {ValueBytes}"
            );
        }

        return format > ObjectsFormat
            ? throw new StorageException(
                StorageError.NewerFormat,
                $"storage: {place} has format {format}, expected at most {ObjectsFormat}: "
                    + "a newer version of Waverless wrote it; run that version or a later one"
            )
            : (format, BinaryPrimitives.ReadUInt32LittleEndian(header[sizeof(uint)..]));
    }

    private static void WriteKey(Span<byte> key) =>
        new PartitionKeys(PartitionDirectory.NodeNumber).Prefix(key, KeySpace.Meta)[0] = HeaderName;
}
