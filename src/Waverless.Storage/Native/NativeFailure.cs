using System.Runtime.InteropServices;

namespace Waverless.Storage.Native;

/// <summary>Converts RocksDB's error strings to typed exceptions.</summary>
internal static class NativeFailure
{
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

    /// <summary>
    /// Returns the kind of an error. The C API reports errors only as text. The texts come from
    /// <c>Status::ToString</c> and the POSIX file system, and have been stable since RocksDB 5.
    /// </summary>
    public static NativeErrorKind Classify(string message)
    {
        if (
            message.Contains("No space left", StringComparison.OrdinalIgnoreCase)
            || message.Contains("Disk quota exceeded", StringComparison.OrdinalIgnoreCase)
            || message.Contains("not enough space", StringComparison.OrdinalIgnoreCase)
            || message.Contains("space limit reached", StringComparison.OrdinalIgnoreCase)
        )
        {
            return NativeErrorKind.OutOfSpace;
        }

        if (
            message.Contains("While lock file", StringComparison.OrdinalIgnoreCase)
            || message.Contains("lock hold by current process", StringComparison.OrdinalIgnoreCase)
        )
        {
            return NativeErrorKind.Locked;
        }

        return message.StartsWith("Corruption", StringComparison.Ordinal)
            ? NativeErrorKind.Corrupt
            : NativeErrorKind.InputOutput;
    }
}
