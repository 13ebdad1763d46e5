namespace Waverless.Compatibility;

/// <summary>
/// The behaviors that <c>Waverless:Defaults</c> and the compatibility options select. The initial values are
/// those of a host without these settings.
/// </summary>
internal sealed record Behaviors
{
    /// <summary>Reports the traps that <c>Waverless:Defaults</c> would remove.</summary>
    public TrapWarnings Traps { get; init; } = TrapWarnings.None;

    /// <summary>Default of <c>Waverless:Http:StrictBinding</c>.</summary>
    public bool StrictBinding { get; init; }
}
