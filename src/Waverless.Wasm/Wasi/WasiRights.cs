namespace Waverless.Wasm.Wasi;

/// <summary>Operations that a descriptor of WASI preview 1 allows.</summary>
[Flags]
internal enum WasiRights : long
{
    None = 0,
    DataSync = 1 << 0,
    Read = 1 << 1,
    Seek = 1 << 2,
    SetFlags = 1 << 3,
    Sync = 1 << 4,
    Tell = 1 << 5,
    Write = 1 << 6,
    Advise = 1 << 7,
    Allocate = 1 << 8,
    CreateFolder = 1 << 9,
    CreateFile = 1 << 10,
    LinkSource = 1 << 11,
    LinkTarget = 1 << 12,
    Open = 1 << 13,
    List = 1 << 14,
    ReadLink = 1 << 15,
    RenameSource = 1 << 16,
    RenameTarget = 1 << 17,
    PathStatus = 1 << 18,
    PathResize = 1 << 19,
    PathSetTimes = 1 << 20,
    Status = 1 << 21,
    Resize = 1 << 22,
    SetTimes = 1 << 23,
    SymbolicLink = 1 << 24,
    RemoveFolder = 1 << 25,
    RemoveFile = 1 << 26,
    Poll = 1 << 27,
    Shutdown = 1 << 28,
    Accept = 1 << 29,

    All = (1 << 30) - 1,
    Reading = Read | Seek | SetFlags | Tell | Open | List | ReadLink | PathStatus | Status | Poll,
    Writing = Write | Allocate | Resize,
    OfFile =
        DataSync
        | Read
        | Seek
        | SetFlags
        | Sync
        | Tell
        | Advise
        | Status
        | SetTimes
        | Poll
        | Writing,
    OfFolder = All & ~(Read | Seek | Tell | Writing | Shutdown | Accept),
}
