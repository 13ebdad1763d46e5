namespace Waverless.Hosting.Views;

/// <summary>Detects errors that are caused by a full disk.</summary>
internal static class DiskErrors
{
    private const int NoSpaceUnix = 28;
    private const int QuotaUnix = 122;
    private const int DiskFullWindows = unchecked((int)0x80070070);

    public static bool IsFull(Exception failure) =>
        failure.HResult is NoSpaceUnix or QuotaUnix or DiskFullWindows;
}
