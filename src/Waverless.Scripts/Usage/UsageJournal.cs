using Microsoft.Win32.SafeHandles;
using Waverless.Kv;

namespace Waverless.Scripts.Usage;

/// <summary>Keeps unconfirmed usage in a file, so that a killed process loses none. Thread-safe.</summary>
/// <remarks>
/// The file has one entry for each recently used app, and is locked while its writer runs. A commit is
/// flushed to the file before it is sent, so <see cref="JournalRecovery"/> never counts usage twice.
/// </remarks>
internal sealed class UsageJournal(string folder, Guid writerId) : IDisposable
{
    public const string Extension = ".journal";

    private readonly Lock _lock = new();
    private readonly Stack<long> _free = new();
    private SafeFileHandle? _file;
    private long _length;
    private bool _isDisposed;

    public Guid WriterId => writerId;

    public string FilePath { get; } = Path.Combine(folder, $"{writerId:N}{Extension}");

    /// <summary>The last failure, after which an entry can be outdated. Null if there was none.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Overwrites an entry. Returns false after a failure.</summary>
    /// <param name="place">Offset of the entry. Null for a new entry.</param>
    /// <param name="entry">The new content.</param>
    public bool TryWrite(ref long? place, in UsageEntry entry)
    {
        Span<byte> bytes = stackalloc byte[UsageEntry.Bytes];
        entry.Write(bytes);
        try
        {
            place ??= Allocate();
            RandomAccess.Write(_file!, bytes, place.Value);
            return true;
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            Failure = failure;
            return false;
        }
    }

    /// <summary>Lets another app use the place of an entry without usage.</summary>
    public void Release(long place)
    {
        lock (_lock)
        {
            _free.Push(place);
        }
    }

    /// <exception cref="StorageException">The disk has failed.</exception>
    public void Flush()
    {
        try
        {
            if (_file is { } file)
            {
                RandomAccess.FlushToDisk(file);
            }
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            Failure = failure;
            throw NotWritten();
        }
    }

    public StorageException NotWritten() =>
        new(
            StorageError.Unavailable,
            $"The usage of scripts cannot be written to '{FilePath}': {Failure?.Message}"
        );

    /// <summary>Closes and deletes a file whose usage is in the store.</summary>
    public void Delete()
    {
        Dispose();
        try
        {
            File.Delete(FilePath);
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            // The next start deletes the file.
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _file?.Dispose();
        }
    }

    private static bool IsOfDisk(Exception failure) =>
        failure is IOException or UnauthorizedAccessException or ObjectDisposedException;

    private long Allocate()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_file is null)
            {
                Directory.CreateDirectory(folder);
                _file = File.OpenHandle(
                    FilePath,
                    FileMode.OpenOrCreate,
                    FileAccess.Write,
                    FileShare.None
                );
            }

            return _free.TryPop(out var place)
                ? place
                : (_length += UsageEntry.Bytes) - UsageEntry.Bytes;
        }
    }
}
