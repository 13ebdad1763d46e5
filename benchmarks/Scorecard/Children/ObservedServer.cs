using System.Globalization;
using Harness.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Scorecard.Children;

/// <summary>
/// The node of <see cref="ChildServer.Node"/> with no telemetry or with all telemetry.
/// </summary>
internal static class ObservedServer
{
    /// <summary>A node without telemetry.</summary>
    public const string Dark = "dark";

    /// <summary>
    /// A server that accepts and ignores all telemetry, instead of a collector and Loki.
    /// </summary>
    public const string Sink = "sink";

    private const string Observed = "observed:";

    /// <summary>Returns the kind of a node with all telemetry.</summary>
    /// <param name="sink">Port of the server that receives the telemetry.</param>
    /// <param name="traces">Share of requests that are traced.</param>
    public static string At(int sink, double traces) =>
        string.Create(CultureInfo.InvariantCulture, $"{Observed}{sink}:{traces}");

    public static bool IsNode(string kind) =>
        kind == Dark || kind.StartsWith(Observed, StringComparison.Ordinal);

    public static void Add(WebApplicationBuilder builder, TemporaryFolder data, string kind)
    {
        builder.Services.AddWaverless(waverless =>
            waverless
                .AddApps(Guest.Folder)
                .Configure(options => options.DataFolder = data.At("node"))
        );
        if (kind == Dark)
        {
            return;
        }

        var parts = kind.Split(':');
        var address = $"http://127.0.0.1:{parts[1]}";
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?>
            {
                ["Waverless:Telemetry:Otlp"] = address,
                ["Waverless:Telemetry:Loki"] = address,
                ["OTEL_TRACES_SAMPLER"] = "parentbased_traceidratio",
                ["OTEL_TRACES_SAMPLER_ARG"] = parts[2],

                // Same level as in the templates of ASP.NET Core, which log no requests.
                ["Logging:LogLevel:Microsoft.AspNetCore"] = "Warning",
            }
        );
    }
}
