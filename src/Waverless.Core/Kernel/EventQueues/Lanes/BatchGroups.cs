namespace Waverless.Events;

/// <summary>
/// Groups the events of a batch by ordering key. An event without a key forms its own group.
/// </summary>
internal static class BatchGroups
{
    /// <summary>
    /// Returns the groups. Each group contains the indices of its events in order.
    /// </summary>
    public static IEnumerable<List<int>> Of(IReadOnlyList<PendingEvent> events)
    {
        var byKey = new Dictionary<Kv.KvKey, List<int>>();
        var groups = new List<List<int>>();
        for (var index = 0; index < events.Count; index++)
        {
            var pending = events[index];
            if (pending.IsOrdered && byKey.TryGetValue(pending.OrderingKey, out var group))
            {
                group.Add(index);
                continue;
            }

            group = [index];
            groups.Add(group);
            if (pending.IsOrdered)
            {
                byKey.Add(pending.OrderingKey, group);
            }
        }

        return groups;
    }
}
