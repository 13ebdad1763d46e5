using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Waverless.Storage;

/// <summary>Options of a <see cref="RocksDbStorageEngine"/>.</summary>
internal sealed record RocksDbStorageOptions
{
    internal const long WriteBufferBytesDefault = 64L * 1024 * 1024;

    /// <summary>
    /// Data folder. It is created if it does not exist. Only one engine can have it open at a time.
    /// </summary>
    public required string Folder { get; init; }

    /// <summary>Kind of failure that acknowledged commits survive.</summary>
    /// <value>Default: <see cref="StorageDurability.Disk"/>.</value>
    public StorageDurability Durability { get; init; } = StorageDurability.Disk;

    /// <summary>Limits of the engine.</summary>
    public StorageLimits Limits { get; init; } = new();

    /// <summary>Size in bytes of the cache for blocks that were read from disk.</summary>
    /// <value>Default: 64 MiB, of which the engine uses at most 1/24 of the process's heap limit.</value>
    public long BlockCacheBytes
    {
        get => ExplicitBlockCacheBytes ?? 64L * 1024 * 1024;
        init => ExplicitBlockCacheBytes = value;
    }

    /// <summary>
    /// Size in bytes of the buffer that collects writes before they are written to a table file. Up
    /// to three buffers are in use at the same time.
    /// </summary>
    /// <value>
    /// Default: 64 MiB, of which the engine uses at most 1/24 of the process's heap limit. With the default
    /// of <see cref="DiskReserveBytes"/>, a disk of less than 2 GiB reduces the default to 1/256 of its size.
    /// </value>
    public long WriteBufferBytes
    {
        get => ExplicitWriteBufferBytes ?? WriteBufferBytesDefault;
        init => ExplicitWriteBufferBytes = value;
    }

    /// <summary>
    /// Maximum size of the write-ahead log in bytes. Beyond it, the oldest writes are moved to
    /// table files.
    /// </summary>
    /// <value>Default: 256 MiB.</value>
    public long LogBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>
    /// Free disk space in bytes below which writes are rejected with <c>StorageFull</c>. Deletions,
    /// cancellations and the commits of waiting work are still accepted.
    /// </summary>
    /// <remarks>
    /// The reserve leaves room to flush accepted writes, and lets writes resume as soon as space is
    /// freed. If the value is 0, writes are accepted until the disk is full. A write may then block
    /// until space is freed, and recovery takes up to 5 seconds.
    /// </remarks>
    /// <value>
    /// Default: null, which means twice <see cref="WriteBufferBytes"/>, but at most 1/8 of the
    /// disk.
    /// </value>
    public long? DiskReserveBytes { get; init; }

    /// <summary>
    /// Factory for the meter <c>Waverless.Storage</c>. Null disables the metrics.
    /// </summary>
    public IMeterFactory? Meters { get; init; }

    /// <summary>Logger for messages about lost commits, and a full or failed disk.</summary>
    /// <value>Default: no logging.</value>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Null if <see cref="BlockCacheBytes"/> was not set.</summary>
    internal long? ExplicitBlockCacheBytes { get; private init; }

    /// <summary>Null if <see cref="WriteBufferBytes"/> was not set.</summary>
    internal long? ExplicitWriteBufferBytes { get; private init; }

    /// <summary>Text that follows the error about an unusable folder. Null for none.</summary>
    internal string? FolderAdvice { get; init; }
}
