namespace Waverless.Hosting.Connectors;

/// <summary>A service with the rules for connectors that <c>Waverless:Defaults</c> selects.</summary>
public sealed class ConnectorDefaults
{
    internal ConnectorDefaults(bool hasStrictFormats) => HasStrictFormats = hasStrictFormats;

    /// <summary>
    /// Whether a source should open envelopes and refuse unknown formats, and a sink should send only
    /// declared headers. True from level 1.3.
    /// </summary>
    public bool HasStrictFormats { get; }
}
