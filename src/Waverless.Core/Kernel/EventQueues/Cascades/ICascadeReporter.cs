using Waverless.Invocations;

namespace Waverless.Events;

/// <summary>
/// Reports the events of a cascade to the node on which a caller waits for the cascade to end.
/// Thread-safe.
/// </summary>
internal interface ICascadeReporter
{
    /// <summary>Reports that an event was created.</summary>
    void Created(in CascadeRef of, EventId id);

    /// <summary>Reports that an event has completed or failed permanently.</summary>
    void Ended(in CascadeRef of, EventId id, bool failed);

    /// <summary>Reports that an event was not stored, because it is a duplicate.</summary>
    void Dropped(in CascadeRef of, EventId id);

    /// <summary>
    /// Reports delayed messages, which start cascades of their own when they run.
    /// </summary>
    void Deferred(in CascadeRef of, int count);

    /// <summary>Reports the result of a run. See <see cref="CascadeRef.WantsResponse"/>.</summary>
    void Responded(in CascadeRef of, in InvocationResult result);
}
