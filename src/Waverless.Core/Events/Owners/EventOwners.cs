using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Decides whether timers, jobs or workflows still need their events. Thread-safe.</summary>
internal interface IEventOwner
{
    /// <summary>Returns the name of an event's owner. Null for an event of another kind.</summary>
    /// <remarks>Called for every event. The event can lack its payload.</remarks>
    string? NameOf(PendingEvent pending);

    /// <summary>
    /// Returns null if the event may run. Otherwise, returns a new commit with the changes that accompany
    /// the deletion of the event, such as a reply, and without conditions. At most one takes effect.
    /// </summary>
    /// <remarks>Called before each attempt, after a failed attempt, and in a sweep.</remarks>
    /// <exception cref="StorageException">The owner could not be read. The event stays.</exception>
    ValueTask<Commit?> FindEndAsync(FunctionLane lane, PendingEvent pending);
}

/// <summary>Selects the kind of owner for each event.</summary>
internal sealed class EventOwners(params IEventOwner[] kinds)
{
    public string? NameOf(PendingEvent pending) => Find(pending).Name;

    /// <summary>Returns the commit that deletes an event whose owner has ended. Otherwise null.</summary>
    public async ValueTask<Commit?> FindEndAsync(FunctionLane lane, PendingEvent pending)
    {
        var commit = Find(pending).Kind is { } kind ? await kind.FindEndAsync(lane, pending) : null;
        commit?.Ownership = lane.Partition.Ownership;
        commit?.RequireEvent(lane.Utf8Function, pending.State, pending.Position);
        commit?.Complete(lane.Utf8Function, pending.State, pending.Position);
        return commit;
    }

    private (IEventOwner? Kind, string? Name) Find(PendingEvent pending)
    {
        foreach (var kind in kinds)
        {
            if (kind.NameOf(pending) is { } name)
            {
                return (kind, name);
            }
        }

        return default;
    }
}
