using Waverless.Apps;
using Waverless.Nodes;

namespace Waverless.Hosting.Health;

/// <summary>A function whose runs on this node all fail.</summary>
/// <param name="Function">The function.</param>
/// <param name="Failures">Number of consecutive failures.</param>
internal sealed record FailingFunction(DeployedFunction Function, long Failures)
{
    /// <summary>Maximum number of functions that a message names.</summary>
    private const int NamedMax = 10;

    public string Text => $"The last {Failures} runs of {Function.Address} failed.";

    /// <summary>Returns null unless the function is failing.</summary>
    public static FailingFunction? Of(DeployedFunction function) =>
        function.Failures.Failing is > 0 and var failures ? new(function, failures) : null;

    /// <summary>Describes the failing functions of a node. Null if there are none.</summary>
    /// <remarks>Omits confined apps, because the code of a customer must not degrade the host.</remarks>
    public static string? DescribeAll(Node node) =>
        node
            .Catalog.Current.Apps.Values.Where(app => app.Manifest.Confinement is null)
            .SelectMany(app => app.Functions.Values)
            .Select(function => Of(function)?.Text)
            .OfType<string>()
            .Take(NamedMax)
            .ToList()
            is [_, ..] texts
            ? $"{string.Join(" ", texts)} The log and the dashboard show the errors."
            : null;
}
