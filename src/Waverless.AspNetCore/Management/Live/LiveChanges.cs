using Waverless.Apps;
using Waverless.Hosting.Api;

namespace Waverless.AspNetCore.Management.Live;

/// <summary>
/// Compares successive states of the cluster and returns the differences as events. Not
/// thread-safe.
/// </summary>
internal sealed class LiveChanges
{
    private HashSet<MemberEvent>? _states;
    private HashSet<DeploymentInfo>? _versions;
    private HashSet<DeadLetterEvent>? _deadLetters;
    private string? _lastFailure;

    /// <summary>Returns an event for each node that was added or whose state has changed.</summary>
    public IEnumerable<ServerEvent> Members(OverviewInfo overview) =>
        Changed(
            "member",
            ref _states,
            overview.Nodes.Select(node => new MemberEvent(node.Node, node.State))
        );

    /// <summary>Returns an event for each app whose number of dead letters has changed.</summary>
    public IEnumerable<ServerEvent> DeadLetters(OverviewInfo overview) =>
        Changed(
            "deadletter",
            ref _deadLetters,
            from alert in overview.Attention
            where alert.Code == "dead_letters"
            select new DeadLetterEvent(alert.App!, alert.Count ?? 0)
        );

    /// <summary>Returns an event for each app that has a new version.</summary>
    public IEnumerable<ServerEvent> Deployments(CatalogSnapshot catalog) =>
        Changed(
            "deployed",
            ref _versions,
            catalog.Apps.Select(app => new DeploymentInfo(app.Key, app.Value.Version.Hash))
        );

    /// <summary>Returns an event for each new failed invocation, the oldest first.</summary>
    public IEnumerable<ServerEvent> Failures(InvocationInfo[] entries)
    {
        var before = _lastFailure;
        _lastFailure = entries is [var newest, ..] ? newest.Cursor : before ?? "";
        return entries
            .TakeWhile(one => before is not null && string.CompareOrdinal(one.Cursor, before) > 0)
            .Reverse()
            .Select(entry => ServerEvent.Of("failure", entry));
    }

    /// <summary>Returns an event for each new or changed item. The first call returns nothing.</summary>
    private static List<ServerEvent> Changed<T>(
        string name,
        ref HashSet<T>? known,
        IEnumerable<T> items
    )
        where T : class
    {
        var before = known;
        known = [.. items];
        return [.. known.Except(before ?? known).Select(item => ServerEvent.Of(name, item))];
    }
}
