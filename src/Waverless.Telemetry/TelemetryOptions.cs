namespace Waverless.Telemetry;

/// <summary>
/// Options for the export of telemetry. They can be set in the section <c>Waverless:Telemetry</c>
/// of the host's configuration. The standard <c>OTEL_*</c> settings of OpenTelemetry are supported
/// too, as environment variables or in the host's configuration.
/// </summary>
public sealed class TelemetryOptions
{
    internal const string Section = "Waverless:Telemetry";

    /// <summary>
    /// Address of the OpenTelemetry collector for metrics, traces and logs, such as
    /// <c>http://collector:4318</c>. Overrides <c>OTEL_EXPORTER_OTLP_ENDPOINT</c>.
    /// </summary>
    /// <value>Default: null, which means that the <c>OTEL_*</c> settings apply.</value>
    public Uri? Otlp { get; set; }

    /// <summary>
    /// Address of the Loki server for the host's logs, such as <c>http://loki:3100</c>, or
    /// <c>https://user:key@loki.example</c> with credentials. Log levels can be set under
    /// <c>Logging:Loki:LogLevel</c>.
    /// </summary>
    /// <value>
    /// Default: null, which means that the setting <c>loki: {addr}</c> in the cluster file applies.
    /// </value>
    public Uri? Loki { get; set; }

    /// <summary>Tenant in Loki that the logs belong to.</summary>
    /// <value>Default: null, for a Loki server without tenants.</value>
    public string? LokiTenant { get; set; }

    /// <summary>
    /// Additional meters to export, such as the host's own or <c>Microsoft.AspNetCore.Hosting</c>.
    /// The wildcard <c>*</c> matches any characters.
    /// </summary>
    /// <value>Default: <c>System.Runtime</c>. Values in the configuration are added to it.</value>
    public IList<string> Meters { get; } = ["System.Runtime"];

    /// <summary>
    /// Additional activity sources whose spans are exported. The wildcard <c>*</c> matches any
    /// characters.
    /// </summary>
    /// <value>Default: none.</value>
    public IList<string> Sources { get; } = [];
}
