using Waverless.Hosting.Api;

namespace Waverless.Hosting.Checks;

/// <summary>Status of a finding about a node or its machine.</summary>
internal enum FindingStatus
{
    /// <summary>The checked item works as expected.</summary>
    Ok,

    /// <summary>The checked item works, but needs attention.</summary>
    Warning,

    /// <summary>The checked item does not work or is about to fail.</summary>
    Problem,

    /// <summary>The machine lacks an optional feature. The node works without it.</summary>
    Unavailable,
}

/// <summary>One finding of the checks that <c>waverless doctor</c> runs.</summary>
/// <param name="Name">Name of the checked item.</param>
/// <param name="Status">Status of the checked item.</param>
/// <param name="Description">Description of the observed state.</param>
internal sealed record Finding(string Name, FindingStatus Status, string Description)
{
    /// <summary>
    /// Consequence of the finding. Null if <see cref="Description"/> already explains it.
    /// </summary>
    public string? Impact { get; init; }

    /// <summary>Suggested fix. Null if none is needed.</summary>
    public string? Fix { get; init; }

    public CheckInfo ToCheck() =>
        new(Node: null, Name, Status.ToString().ToLowerInvariant(), Description, Impact, Fix);
}
