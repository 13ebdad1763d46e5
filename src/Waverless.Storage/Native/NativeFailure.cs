using System.Runtime.InteropServices;

namespace Waverless.Storage.Native;

/// <summary>Converts RocksDB's error strings to typed exceptions.</summary>
internal static class NativeFailure
{
    /// <summary>Longest path of a folder whose files all stay within <c>MAX_PATH</c> of Windows.</summary>
    private const int ShortFolderChars = 200;

    /// <summary>
    /// Throws if <paramref name="error"/> points to a message, and releases the message.
    /// </summary>
    public static void ThrowIfAny(nint error)
    {
        if (error != 0)
        {
            throw Take(error);
        }
    }

    /// <summary>Converts an error message to an exception and releases the message.</summary>
    public static RocksDbException Take(nint error)
    {
        var message = Marshal.PtrToStringUTF8(error) ?? "unknown error";
        RocksDbNative.rocksdb_free(error);
        return new RocksDbException(Classify(message), message);
    }

    /// <summary>Returns a sentence to append to an error if a path may be too long for RocksDB.</summary>
    public static string AdviceFor(string folder) =>
        OperatingSystem.IsWindows() && Path.GetFullPath(folder).Length > ShortFolderChars
            ? $" Unless long paths are enabled in Windows and in the program's manifest, {folder} is too "
                + $"long. Choose a path of at most {ShortFolderChars} characters."
            : "";

    /// <summary>Returns the kind of an error. The C API reports errors only as text.</summary>
    /// <remarks>
    /// RocksDB's own texts are the same in all languages, also for a full disk on Windows. Only an exceeded
    /// quota has just the text of the C library.
    /// </remarks>
    public static NativeErrorKind Classify(string message)
    {
        bool Has(string text) => message.Contains($": {text}", StringComparison.OrdinalIgnoreCase);

        if (Has("No space left on device") || Has("Space limit reached"))
        {
            return NativeErrorKind.OutOfSpace;
        }

        if (
            Has("Disk quota exceeded")
            || (
                !OperatingSystem.IsWindows()
                && Has(Marshal.GetPInvokeErrorMessage(Posix.QuotaExceeded))
            )
        )
        {
            return NativeErrorKind.QuotaExceeded;
        }

        // This kind only selects a message. FolderClaim decides whether a store is in use.
        if (Has("While lock file") || Has("lock hold by current process"))
        {
            return NativeErrorKind.Locked;
        }

        return message.StartsWith("Corruption", StringComparison.Ordinal)
            ? NativeErrorKind.Corrupt
            : NativeErrorKind.InputOutput;
    }
}
