using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Selects the kind of owner for each event.</summary>
internal sealed class EventOwners(Plugins plugins)
{
    /// <summary>Returns the owner of an event, or null.</summary>
    public IEventOwner? Of(PendingEvent pending)
    {
        foreach (var owner in pending.MayHaveOwner ? plugins.Of<IEventOwner>() : [])
        {
            if (owner.Owns(pending))
            {
                return owner;
            }
        }

        return null;
    }

    /// <summary>Returns the owner that records the outcomes of an event, or null.</summary>
    public IOutcomeOwner? OfOutcome(PendingEvent pending) => Of(pending) as IOutcomeOwner;

    public string? NameOf(PendingEvent pending) => Of(pending)?.NameOf(pending);

    /// <summary>Returns whether a sweep for some owners must check an event.</summary>
    public bool IsOfAny(PendingEvent pending, HashSet<string> names) =>
        Of(pending) is { } owner
        && (
            (owner.NameOf(pending) is { } name && names.Contains(name))
            || (owner.SourceOf(pending) is { } source && names.Contains(source))
        );

    /// <summary>Returns the commit that deletes an event whose owner has ended. Otherwise null.</summary>
    public async ValueTask<Commit?> FindEndAsync(FunctionLane lane, PendingEvent pending)
    {
        var owner = Of(pending);
        var commit = owner?.NameOf(pending) is null
            ? null
            : await owner.FindEndAsync(lane, pending);
        commit?.Ownership = lane.Partition.Ownership;
        commit?.MayUseReserve = true;
        commit?.RequireEvent(lane.Utf8Function, pending.State, pending.Position);
        commit?.Complete(lane.Utf8Function, pending.State, pending.Position);
        return commit;
    }
}
