namespace Waverless.Storage.Keyspaces;

/// <summary>
/// Rejects writes before the disk is completely full. Thread-safe.
/// </summary>
/// <remarks>
/// The guard lets writes resume as soon as there is enough space. RocksDB itself recovers more
/// slowly: after a write fails on a full disk, it checks for free space only every 5 seconds.
/// Waiting work starts while half of the reserve is free. The other half is for the work that is then
/// running, for cancellations and for deletions.
/// </remarks>
/// <param name="reserveBytes">
/// Free bytes below which writes are rejected. 0 disables the check.
/// </param>
/// <param name="freeBytes">
/// Returns the free bytes of the disk. Null if the system does not report them.
/// </param>
/// <param name="ballast">Grows while the disk has room. Null if the store has no ballast.</param>
internal sealed class DiskGuard(
    long reserveBytes,
    Func<long?> freeBytes,
    DiskBallast? ballast = null
)
{
    /// <summary>Maximum number of bytes to write between two checks of the free space.</summary>
    public const long CheckIntervalBytes = 1024 * 1024;

    private long _bytesUntilCheck;
    private int _rejectedBytes;
    private volatile bool _wasNearlyFull;

    /// <summary>Whether a check has ever found less than twice the reserve free.</summary>
    public bool WasNearlyFull => _wasNearlyFull;

    /// <summary>
    /// Returns whether a rejected write fits into the reserve. An eighth of the reserve stays free,
    /// because RocksDB stops all writes after one has failed.
    /// </summary>
    public bool FitsReserve(int bytes) => freeBytes() - bytes >= reserveBytes / 8;

    /// <summary>Returns whether waiting work can start although writes are rejected.</summary>
    public bool HasRoomForWork() => !(freeBytes() < reserveBytes / 2);

    /// <summary>Returns why the last rejected write would still be rejected. Null if it fits now.</summary>
    public string? CheckAgain() => reserveBytes == 0 ? null : Measure(_rejectedBytes);

    /// <summary>
    /// Returns why a write of the given size is rejected. Null if it is accepted.
    /// </summary>
    public string? CheckWrite(int bytes) =>
        reserveBytes == 0 || Interlocked.Add(ref _bytesUntilCheck, -bytes) >= 0
            ? null
            : Measure(bytes);

    private string? Measure(int bytes)
    {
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
        if (room >= 0)
        {
            ballast?.Grow(Math.Max(bytes, CheckIntervalBytes), room);
            return null;
        }

        _rejectedBytes = bytes;
        return $"storage: the disk is full: {free} bytes are free, of which {reserveBytes} are reserved "
            + "for deletions and for work that was already accepted. Free up space, or enlarge the disk";
    }
}
