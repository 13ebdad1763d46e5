namespace Waverless.Hosting.Connectors;

/// <summary>A service with the rules for connectors that <c>Waverless:Defaults</c> selects.</summary>
public sealed class ConnectorDefaults
{
    internal ConnectorDefaults(bool hasStrictFormats, bool hasStrictDelivery) =>
        (HasStrictFormats, HasStrictDelivery) = (hasStrictFormats, hasStrictDelivery);

    /// <summary>
    /// Whether a source should open envelopes and refuse unknown formats, and a sink should send only
    /// declared headers. True from level 1.3.
    /// </summary>
    public bool HasStrictFormats { get; }

    /// <summary>
    /// Whether a connector should pass on priority and expiry, and refuse a queue that it cannot continue
    /// after a restart. True from level 1.3.
    /// </summary>
    public bool HasStrictDelivery { get; }
}
