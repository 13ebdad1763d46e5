namespace Waverless.Events;

/// <summary>Returns the events of a batch to their lane, to run alone. This uses no attempt.</summary>
internal static class SingleRuns
{
    public static void ReturnAll(FunctionLane lane, IReadOnlyList<PendingEvent> events)
    {
        foreach (var group in BatchGroups.Of(events))
        {
            Return(lane, [.. group.Select(index => events[index])]);
        }
    }

    /// <summary>Returns all events but the first, which keeps its ordering key.</summary>
    public static void ReturnRest(FunctionLane lane, IReadOnlyList<PendingEvent> events)
    {
        foreach (var group in BatchGroups.Of(events))
        {
            Return(lane, [.. group.Select(index => events[index])], keepsFirst: group[0] == 0);
        }
    }

    /// <summary>Returns the events of one ordering key.</summary>
    public static void Return(FunctionLane lane, PendingEvent[] group, bool keepsFirst = false)
    {
        foreach (var pending in group)
        {
            pending.RunsAlone = true;
        }

        lane.Return(keepsFirst ? null : group[0], group.AsSpan(1));
    }
}
