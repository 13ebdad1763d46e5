namespace Waverless.Processes.Original;

/// <summary>
/// Message types in the protocol of the original Waverless, as sent in the frame header.
/// </summary>
internal enum FrameKind : byte
{
    FuncCallReq = 2,
    FuncCallResp = 3,
    UpdateCheckpoint = 4,
    KvRequest = 5,
    KvResponse = 6,
}
