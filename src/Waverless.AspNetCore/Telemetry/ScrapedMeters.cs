using System.Buffers;
using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Net.Http.Headers;
using OpenTelemetry.Resources;
using Waverless.Telemetry;
using Waverless.Telemetry.Metrics;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>Collects the node's metrics and returns them for <c>GET /metrics</c>.</summary>
internal sealed class ScrapedMeters : IDisposable
{
    private readonly MetricCollector _meters;
    private readonly SemaphoreSlim _scrapeLock = new(1);
    private readonly IServiceProvider _services;
    private Resource? _resource;
    private string? _node;
    private int _expectedBytes = 16 * 1024;

    public ScrapedMeters(IServiceProvider services)
    {
        _services = services;
        var options = HostTelemetry.OptionsOf(services);
        _ = bool.TryParse(Environment.GetEnvironmentVariable("OTEL_SDK_DISABLED"), out var isOff);
        _meters = new(
            isOff ? [] : NodeMeters.NamesOf(options),
            services.GetRequiredService<IMeterFactory>()
        );
    }

    /// <summary>
    /// Writes the metrics in OpenMetrics with exemplars if the caller prefers that format, and
    /// otherwise in the Prometheus text format.
    /// </summary>
    public async Task ScrapeAsync(HttpContext context)
    {
        var isOpenMetrics = ScrapeFormat.IsOpenMetrics(context.Request);
        var response = await ReadAsync(isOpenMetrics, context.RequestAborted);
        context.Response.ContentType = isOpenMetrics ? ScrapeFormat.OpenMetrics : ScrapeFormat.Text;
        context.Response.Headers.Vary = "Accept, Accept-Encoding";
        await context.Response.Body.WriteAsync(response, context.RequestAborted);
    }

    public void Dispose()
    {
        _meters.Dispose();
        _scrapeLock.Dispose();
    }

    /// <summary>
    /// Reads all meters, for one scrape at a time. The lock is released before the response is sent, so a
    /// slow client does not block others.
    /// </summary>
    private async Task<ReadOnlyMemory<byte>> ReadAsync(bool isOpenMetrics, CancellationToken ct)
    {
        await _scrapeLock.WaitAsync(ct);
        try
        {
            var output = new ArrayBufferWriter<byte>(_expectedBytes);
            var text = new PrometheusText(
                output,
                isOpenMetrics,
                new(NodeResource.Node, _node ??= NodeResource.NodeOf(_services))
            );
            var resource = _resource ??= CreateResource();
            text.Write(resource.Attributes, _meters.Read());
            _expectedBytes = Math.Max(output.WrittenCount, 1);
            return output.WrittenMemory;
        }
        finally
        {
            _scrapeLock.Release();
        }
    }

    private Resource CreateResource()
    {
        var resource = ResourceBuilder.CreateEmpty();
        NodeResource.Describe(resource, _services);
        return resource.Build();
    }
}

/// <summary>Selects the format in which metrics are returned.</summary>
internal static class ScrapeFormat
{
    public const string Text = "text/plain; version=0.0.4; charset=utf-8";
    public const string OpenMetrics =
        "application/openmetrics-text; version=1.0.0; charset=utf-8; escaping=underscores";

    private const string OpenMetricsType = "application/openmetrics-text";

    /// <summary>Returns whether the caller prefers OpenMetrics to the Prometheus text format.</summary>
    public static bool IsOpenMetrics(HttpRequest request)
    {
        if (
            !MediaTypeHeaderValue.TryParseList(request.Headers.Accept, out var accepted)
            || accepted.Count == 0
        )
        {
            return false;
        }

        var open = accepted.Where(IsOpenMetricsType).Select(Quality).DefaultIfEmpty(0).Max();
        var text = accepted.Where(IsText).Select(Quality).DefaultIfEmpty(0).Max();
        return open > 0 && open >= text;
    }

    private static bool IsOpenMetricsType(MediaTypeHeaderValue type) =>
        type.MediaType.Equals(OpenMetricsType, StringComparison.OrdinalIgnoreCase);

    private static bool IsText(MediaTypeHeaderValue type) =>
        type.MediaType.Equals("text/plain", StringComparison.OrdinalIgnoreCase);

    private static double Quality(MediaTypeHeaderValue type) => type.Quality ?? 1;
}
