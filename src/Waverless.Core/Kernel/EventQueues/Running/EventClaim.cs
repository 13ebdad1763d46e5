using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Identifies an event that may have several concurrent runs. The first run that commits completes
/// the event. The commits of all other runs fail, because the event's record no longer exists.
/// </summary>
/// <param name="Function">Name of the function in UTF-8.</param>
/// <param name="State">State of the event's record.</param>
/// <param name="Position">Position of the event's record in its partition.</param>
/// <param name="Value">
/// Value of the event's key if the partition's owner sent it with the event. Otherwise null.
/// </param>
internal sealed record EventClaim(
    ReadOnlyMemory<byte> Function,
    EventState State,
    EventPosition Position,
    CarriedValue? Value = null
)
{
    /// <summary>Makes a commit conditional on the existence of the event's record.</summary>
    public void AppendTo(Commit commit) => commit.RequireEvent(Function.Span, State, Position);

    /// <summary>Adds the completion of the event to a commit.</summary>
    public void Complete(Commit commit) => commit.Complete(Function.Span, State, Position);

    /// <summary>Why the owner has sent the event to this node.</summary>
    public PlacementReason Placement { get; init; }
}
