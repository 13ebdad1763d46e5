using Waverless.AspNetCore.Management.Keys;
using Waverless.Cluster.Views;
using Waverless.History;
using Waverless.Hosting.Api;
using Waverless.Hosting.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Finds the functions that were triggered by changes to a key. It searches the invocation history,
/// which records the commit that triggered each invocation.
/// </summary>
internal static class KeyEffects
{
    /// <summary>Adds the triggered functions to each change of a key.</summary>
    public static async Task<KvChangeList> AddAsync(
        NodeViews views,
        KeyLocation place,
        KvChangeList list,
        CancellationToken ct
    )
    {
        if (list.Changes is not [.., var oldest])
        {
            return list;
        }

        var (key, partition) = (place.Key.ToString(), $"{place.Partition}/");
        var query = ViewQuery
            .Empty.With("key", key)
            .With("since", Timestamp.Exact(oldest.Time).Text)
            .With("limit", $"{HistoryLimits.PageMax}");
        var history = await views.ReadAsync(HistoryView.ViewName, query, ct);
        var effects = (history.Code is null ? history.Read<InvocationList>().Invocations : [])
            .Where(entry =>
                entry.Cause.Key == key
                && entry.Cause.Message?.StartsWith(partition, StringComparison.Ordinal) == true
            )
            .ToLookup(entry => entry.Cause.Revision, entry => entry.Function);
        var changes = list.Changes.Select(change =>
            change with
            {
                SetOff = [.. effects[change.Revision].Distinct()],
                Tenant = place.Tenant,
            }
        );
        return list with { Changes = [.. changes] };
    }
}
