namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Rejects writes before the disk is completely full. Thread-safe.
/// </summary>
/// <remarks>
/// The guard lets writes resume as soon as there is enough space. RocksDB itself recovers more
/// slowly: after a write fails on a full disk, it checks for free space only every 5 seconds.
/// </remarks>
/// <param name="reserveBytes">
/// Free bytes below which writes are rejected. 0 disables the check.
/// </param>
/// <param name="freeBytes">
/// Returns the free bytes of the disk. Null if the system does not report them.
/// </param>
internal sealed class DiskGuard(long reserveBytes, Func<long?> freeBytes)
{
    /// <summary>Maximum number of bytes to write between two checks of the free space.</summary>
    public const long CheckIntervalBytes = 1024 * 1024;

    private long _bytesUntilCheck;
    private volatile bool _wasNearlyFull;

    /// <summary>Whether a check has ever found less than twice the reserve free.</summary>
    public bool WasNearlyFull => _wasNearlyFull;

    /// <summary>
    /// Returns whether a rejected write fits into the reserve. An eighth of the reserve stays free,
    /// because RocksDB stops all writes after one has failed.
    /// </summary>
    public bool FitsReserve(int bytes) => freeBytes() - bytes >= reserveBytes / 8;

    /// <summary>
    /// Returns why a write of the given size is rejected. Null if it is accepted.
    /// </summary>
    public string? CheckWrite(int bytes)
    {
        if (reserveBytes == 0 || Interlocked.Add(ref _bytesUntilCheck, -bytes) >= 0)
        {
            return null;
        }

        if (freeBytes() is not { } free)
        {
            Volatile.Write(ref _bytesUntilCheck, CheckIntervalBytes);
            return null;
        }

        var room = free - reserveBytes - bytes;
        if (room < reserveBytes)
        {
            _wasNearlyFull = true;
        }

        Volatile.Write(ref _bytesUntilCheck, Math.Clamp(room, 0, CheckIntervalBytes));
        return room >= 0
            ? null
            : $"storage: the disk is full: {free} bytes are free, of which {reserveBytes} are reserved "
                + "for deletions and for writes that were already accepted";
    }
}
