using System.ComponentModel;

namespace Waverless.Events;

/// <summary>
/// Identifies the cascade that an event belongs to, and the event's depth in that cascade. A cascade
/// consists of all events that one call (the root call) has caused, directly or indirectly.
/// </summary>
/// <param name="RootNode">
/// Node whose caller waits for the cascade. Only meaningful if <paramref name="Id"/> is not 0.
/// </param>
/// <param name="BootId">
/// Identifies the process of that node. If the node restarts, the caller no longer waits.
/// </param>
/// <param name="Id">Id of the cascade. 0 if no caller waits for it.</param>
/// <param name="Depth">
/// Number of events from the root call to this event, including this event. 0 for the root call.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct CascadeRef(uint RootNode, ulong BootId, ulong Id, int Depth);
