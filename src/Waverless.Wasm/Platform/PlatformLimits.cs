namespace Waverless.Wasm.Platform;

/// <summary>Bounds the host memory that one invocation can hold through the platform's operations.</summary>
internal static class PlatformLimits
{
    internal const int HandlesMax = 1024;
    internal const int PendingBytesMax = 64 << 20;
    internal const int BlobBufferBytesMax = 256 << 20;
    internal const int ResultBytesMax = 64 << 20;
    internal const int KeysMax = 10_000;
    internal const int TextBytesMax = 64 << 10;

    /// <summary>Maximum number of asynchronous calls and reads in progress.</summary>
    internal const int ConcurrentMax = 1_000;

    /// <summary>Maximum size of their arguments, and of the results that the guest has not taken.</summary>
    internal const int ConcurrentBytesMax = 2 * ResultBytesMax;

    /// <summary>Memory per byte in a buffer that grows by doubling.</summary>
    internal const long BufferGrowth = 2;
}
