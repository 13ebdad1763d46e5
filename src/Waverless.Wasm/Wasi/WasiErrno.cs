namespace Waverless.Wasm.Wasi;

/// <summary>Error numbers of WASI preview 1 that the host returns.</summary>
internal enum WasiErrno
{
    Success = 0,
    WouldBlock = 6,
    BadDescriptor = 8,
    Busy = 10,
    Exists = 20,
    BadAddress = 21,
    FileTooLarge = 22,
    InvalidBytes = 25,
    InvalidArgument = 28,
    InputOutput = 29,
    IsDirectory = 31,
    Loop = 32,
    TooManyFiles = 33,
    NameTooLong = 37,
    NotFound = 44,
    NoSpace = 51,
    NotDirectory = 54,
    NotEmpty = 55,
    NotSocket = 57,
    NotSupported = 58,
    Overflow = 61,
    NotPermitted = 63,
    ReadOnly = 69,
    NotSeekable = 70,
    CrossDevice = 75,
    NotCapable = 76,
}

/// <summary>Ends a WASI call that has an invalid argument. The guest gets the error number.</summary>
internal sealed class WasiArgumentException(WasiErrno errno) : Exception
{
    internal WasiErrno Errno => errno;
}
