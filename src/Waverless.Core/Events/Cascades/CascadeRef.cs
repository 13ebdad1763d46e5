using System.ComponentModel;

namespace Waverless.Events;

/// <summary>
/// Identifies an event's cascade and the event's depth in it. A cascade is the set of events caused
/// directly or indirectly by one root call.
/// </summary>
/// <param name="RootNode">
/// Node whose caller waits for the cascade. Only meaningful if <paramref name="Id"/> is not 0.
/// </param>
/// <param name="BootId">
/// Identifies the process of the root node. The caller's wait ends if that node restarts.
/// </param>
/// <param name="Id">Id of the cascade. 0 if no caller waits for it.</param>
/// <param name="Depth">
/// Number of events from the root call to this event, including this event. 0 for the root call.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CascadeRef(uint RootNode, ulong BootId, ulong Id, int Depth);
