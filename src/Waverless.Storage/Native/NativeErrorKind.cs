namespace Waverless.Storage.Native;

/// <summary>Kinds of errors of the native library.</summary>
internal enum NativeErrorKind
{
    /// <summary>Reading or writing a file failed.</summary>
    InputOutput,

    /// <summary>The disk is full.</summary>
    OutOfSpace,

    /// <summary>The user's quota of the disk is used up.</summary>
    QuotaExceeded,

    /// <summary>Another database object, in this or another process, has the folder open.</summary>
    Locked,

    /// <summary>Stored data does not match its checksum or format.</summary>
    Corrupt,
}
