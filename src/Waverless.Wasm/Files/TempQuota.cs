using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Files;

/// <summary>Counts the bytes in the temporary files of one invocation.</summary>
internal sealed class TempQuota(ByteBudget space, long bytesMax, GuestAccount? account = null)
{
    /// <summary>Quota of a function whose manifest has no <c>wasi: temp</c>.</summary>
    internal const long DefaultBytes = 16 << 20;

    /// <summary>Bytes that the name of a file, folder or link counts as.</summary>
    internal const int EntryBytes = 512;

    internal long NodeBytesMax => space.BytesMax;

    internal long BytesMax => Math.Min(bytesMax, NodeBytesMax);

    internal long Bytes { get; private set; }

    /// <summary>Called before the first refusal.</summary>
    internal Action<TempQuota>? Exceeded { get; set; }

    /// <summary>Returns false if the invocation would exceed its quota.</summary>
    /// <exception cref="GuestFaultException">
    /// Other invocations occupy the node's space. An error number would make the result of a program that
    /// ignores write errors depend on the load.
    /// </exception>
    internal bool TryReserve(long bytes)
    {
        if (bytes > BytesMax - Bytes)
        {
            Exceeded?.Invoke(this);
            Exceeded = null;
            return false;
        }

        account?.Hold(bytes);
        if (bytes > 0 && !space.TryReserve(bytes))
        {
            throw new GuestFaultException(
                InvocationStatus.Overloaded,
                $"The temporary files of the node's invocations would exceed {NodeBytesMax} bytes. "
                    + "Try again later, or raise Waverless:WasmTempBytesMax."
            );
        }

        Bytes += bytes;
        return true;
    }

    internal void Release(long bytes)
    {
        if (bytes > 0)
        {
            Bytes -= bytes;
            space.Release(bytes);
            account?.Hold(-bytes);
        }
    }
}
