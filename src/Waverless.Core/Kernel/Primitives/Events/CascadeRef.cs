using System.Runtime.InteropServices;

namespace Waverless.Events;

/// <summary>
/// Identifies an event's cascade and the event's depth in the cascade. A cascade is the set of events
/// that one root call causes, directly or indirectly.
/// </summary>
/// <param name="RootNode">
/// Node on which a caller waits for the cascade. Only meaningful if <paramref name="Id"/> is not 0.
/// </param>
/// <param name="BootId">
/// Identifies the root node's process. The caller stops waiting if that node restarts.
/// </param>
/// <param name="Id">Id of the cascade. 0 if no caller waits for it.</param>
/// <param name="Depth">
/// Distance from the root call: 0 for the call itself, 1 for an event that the call causes directly,
/// and so on.
/// </param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
public readonly record struct CascadeRef(uint RootNode, ulong BootId, ulong Id, int Depth)
{
    /// <summary>Bit in <see cref="Id"/> of a write whose caller waits only for its direct events.</summary>
    internal const ulong WriteFlag = 1UL << 62;

    /// <summary>Whether the writer of the event's key waits for the response of the function.</summary>
    internal bool WantsResponse => (Id & WriteFlag) != 0 && Depth == 1;
}
