using System.Collections;
using System.Globalization;
using Microsoft.Extensions.Configuration;
using OpenTelemetry.Exporter;

namespace Waverless.Telemetry.Otlp;

/// <summary>
/// The <c>OTEL_*</c> settings from environment variables and the host's configuration, combined
/// with <see cref="TelemetryOptions"/>. The host's configuration overrides environment variables.
/// </summary>
internal sealed class OtlpSettings
{
    private const string Prefix = "OTEL_";
    private const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";
    private const string Protocol = "OTEL_EXPORTER_OTLP_PROTOCOL";

    public OtlpSettings(IConfiguration? host, Uri? endpoint)
    {
        HasOwnEndpoint = endpoint is not null;
        var values = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            Add(values, (string)variable.Key, variable.Value as string);
        }

        foreach (var setting in host?.GetChildren() ?? [])
        {
            Add(values, setting.Key, setting.Value);
        }

        if (endpoint is not null)
        {
            values[Endpoint] = endpoint.OriginalString;
        }

        // Default to HTTP, as the OpenTelemetry specification does. The .NET library would use gRPC.
        values.TryAdd(Protocol, "http/protobuf");
        Values = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
    }

    /// <summary>
    /// All settings in the form that the OpenTelemetry library expects. The library reads headers,
    /// timeouts and intervals from them.
    /// </summary>
    public IConfiguration Values { get; }

    /// <summary>
    /// Whether the endpoint comes from the Waverless options and not from the host's <c>OTEL_*</c>
    /// settings.
    /// </summary>
    public bool HasOwnEndpoint { get; }

    /// <summary>Returns whether the export of a signal is enabled and has an endpoint.</summary>
    /// <param name="signal">METRICS, TRACES or LOGS.</param>
    public bool Exports(string signal) =>
        !Is("OTEL_SDK_DISABLED", "true")
        && !Is($"OTEL_{signal}_EXPORTER", "none")
        && (Has(Endpoint) || Has($"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT"));

    /// <summary>
    /// Applies the signal-specific settings to an exporter. The OpenTelemetry library ignores these
    /// settings when each signal's exporter is configured separately.
    /// </summary>
    /// <param name="exporter">Exporter options that already contain the common settings.</param>
    /// <param name="signal">METRICS, TRACES or LOGS.</param>
    /// <exception cref="FormatException">A setting is invalid.</exception>
    public void Apply(OtlpExporterOptions exporter, string signal)
    {
        if (Find(signal, "PROTOCOL") is (_, { } protocol) named)
        {
            exporter.Protocol = protocol switch
            {
                "grpc" => OtlpExportProtocol.Grpc,
                "http/protobuf" => OtlpExportProtocol.HttpProtobuf,
                _ => throw InvalidSetting(named, "'grpc' or 'http/protobuf'"),
            };
        }

        // A signal-specific endpoint is a complete URL. No path is appended, unlike for the common
        // endpoint.
        if (Find(signal, "ENDPOINT") is (_, { } endpoint) address)
        {
            exporter.Endpoint = Uri.TryCreate(endpoint, UriKind.Absolute, out var uri)
                ? uri
                : throw InvalidSetting(
                    address,
                    "an address such as 'http://collector:4318/v1/traces'"
                );
        }

        if (Find(signal, "HEADERS") is (_, { } headers))
        {
            exporter.Headers = headers;
        }

        if (Find(signal, "TIMEOUT") is (_, { } timeout) limit)
        {
            exporter.TimeoutMilliseconds = int.TryParse(
                timeout,
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var milliseconds
            )
                ? milliseconds
                : throw InvalidSetting(limit, "milliseconds");
        }
    }

    private (string Name, string? Value) Find(string signal, string setting)
    {
        var name = $"OTEL_EXPORTER_OTLP_{signal}_{setting}";
        return (name, Has(name) ? Values[name]!.Trim() : null);
    }

    private static FormatException InvalidSetting(
        (string Name, string? Value) found,
        string expected
    ) => new($"{found.Name} is '{found.Value}'; expected {expected}.");

    private bool Has(string name) => !string.IsNullOrWhiteSpace(Values[name]);

    private bool Is(string name, string value) =>
        string.Equals(Values[name]?.Trim(), value, StringComparison.OrdinalIgnoreCase);

    private static void Add(Dictionary<string, string?> values, string name, string? value)
    {
        if (value is not null && name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
        {
            values[name] = value;
        }
    }
}
