using Waverless.Kv;

namespace Waverless.Storage.Backups;

/// <summary>Reads the free space of disks.</summary>
internal static class DiskSpace
{
    /// <summary>
    /// Returns the free bytes on the disk of a folder. Null if the operating system does not report
    /// them.
    /// </summary>
    public static long? FreeBytes(string folder)
    {
        try
        {
            return new DriveInfo(folder).AvailableFreeSpace;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>
    /// Returns the default number of bytes to keep free: space to flush two write buffers, but at
    /// most an eighth of the disk.
    /// </summary>
    public static long Reserve(RocksDbStorageOptions options)
    {
        try
        {
            var total = new DriveInfo(options.Folder).TotalSize;
            return Math.Min(2 * options.WriteBufferBytes, total / 8);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    /// <summary>
    /// Throws if the disk of a folder has less free space than the given number of bytes.
    /// </summary>
    public static void Check(string folder, long bytes)
    {
        if (FreeBytes(folder) is { } free && free < bytes)
        {
            throw new StorageException(
                StorageError.Failed,
                $"storage: {folder} has {free} bytes of free space, but {bytes} are needed"
            );
        }
    }
}
