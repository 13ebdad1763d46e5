using Waverless.Storage.Backups;

namespace Waverless.Storage.Keyspaces;

/// <summary>
/// An empty file that occupies space until the store must open on a full disk. Thread-safe.
/// </summary>
/// <remarks>
/// Other programs can use up the reserve, and RocksDB must write its log to table files before it opens.
/// The file grows with the store, because a small store has little to write or to work off.
/// </remarks>
internal sealed class DiskBallast(string folder, long reserveBytes)
{
    public const string FileName = "BALLAST";

    private readonly Lock _gate = new();
    private readonly string _path = Path.Combine(folder, FileName);

    // Waiting work starts while half of the reserve is free.
    private readonly long _bytesMax = reserveBytes / 4 * 3;
    private long _storeBytes;
    private long _bytes;

    /// <summary>Deletes the file if the disk is too full. Call this method before the store opens.</summary>
    public void ReleaseIfFull()
    {
        try
        {
            if (_bytesMax == 0 || DiskSpace.FreeBytes(folder) < _bytesMax)
            {
                File.Delete(_path);
            }

            var files = new DirectoryInfo(folder).GetFiles();
            _bytes = files.Where(file => file.Name == FileName).Sum(file => file.Length);
            _storeBytes = files.Sum(file => file.Length) - _bytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Opening the store reports an unusable folder.
        }
    }

    /// <summary>Counts written bytes, and doubles the file when the store has outgrown it.</summary>
    /// <param name="writtenBytes">Upper bound of the bytes that are written until the next call.</param>
    /// <param name="roomBytes">Free bytes beyond the reserve.</param>
    public void Grow(long writtenBytes, long roomBytes)
    {
        using var locked = _gate.EnterScope();
        _storeBytes += writtenBytes;
        var wanted = Math.Min(2 * _storeBytes, _bytesMax);
        if (_bytes >= Math.Min(_storeBytes, _bytesMax) || wanted - _bytes > roomBytes)
        {
            return;
        }

        // A failure is not repeated, because each attempt delays a commit.
        _bytes = wanted;
        try
        {
            using var file = File.OpenHandle(
                _path,
                FileMode.Create,
                FileAccess.Write,
                preallocationSize: wanted
            );
            RandomAccess.SetLength(file, wanted);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Ignore the error. Only a start on a completely full disk needs the file.
        }
    }
}
