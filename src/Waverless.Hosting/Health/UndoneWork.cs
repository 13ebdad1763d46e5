using Waverless.Nodes;

namespace Waverless.Hosting.Health;

/// <summary>Counts the failed work that waits for an operator, for health and <c>doctor</c>.</summary>
internal static class UndoneWork
{
    /// <summary>Maximum number of apps or functions that a message names.</summary>
    private const int NamedMax = 10;

    /// <summary>Describes the dead letters of a node. Null if there are none.</summary>
    public static string? DescribeDeadLetters(Node node) =>
        Describe(
            "Dead letters",
            node.Events.Keeper.Index.Depths()
                .Where(depth => !IsConfined(node, depth.App))
                .Select(depth => (depth.App, (long)depth.Count)),
            "Remove the cause, and replay or drop them."
        );

    /// <summary>Describes the keys that wait behind a parked event. Null if there are none.</summary>
    public static string? DescribeParked(Node node) =>
        Describe(
            "Keys that wait behind a failed event",
            node.Events.Parked.All.CountBy(item => item.Lane.Address)
                .Where(function => !IsConfined(node, function.Key.App))
                .Select(function => ($"{function.Key}", (long)function.Value)),
            "Remove the cause, and replay or drop the parked dead letters."
        );

    /// <summary>Returns the total, the places with the most work, and the fix. Null without work.</summary>
    public static string? Describe(
        string title,
        IEnumerable<(string Place, long Count)> counts,
        string fix
    )
    {
        var all = counts.ToList();
        var named = all.OrderByDescending(one => one.Count)
            .ThenBy(one => one.Place, StringComparer.Ordinal)
            .Take(NamedMax)
            .Select(one => $"{one.Count} in {one.Place}");
        return all is []
            ? null
            : $"{title}: {all.Sum(one => one.Count)} ({string.Join(", ", named)}). {fix}";
    }

    /// <summary>Returns whether an app is the code of a customer, which must not degrade the host.</summary>
    public static bool IsConfined(Node node, string app) =>
        node.Catalog.Current.Apps.GetValueOrDefault(app)?.Manifest.Confinement is not null;
}
