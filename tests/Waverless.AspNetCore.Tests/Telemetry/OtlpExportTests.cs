using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.AspNetCore.Hosts;
using Waverless.AspNetCore.Telemetry.Wire;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Telemetry;

// An activity listener receives the activities of all hosts in a process, so no other tests may
// run.
/// <summary>
/// Export of traces, metrics and logs to an OpenTelemetry collector, enabled by one setting.
/// </summary>
[Collection(AloneInProcess.Name)]
public sealed class OtlpExportTests
{
    [Theory]
    [InlineData("Waverless:Telemetry:Otlp")]
    [InlineData("OTEL_EXPORTER_OTLP_ENDPOINT")]
    public async Task A_request_is_one_trace_from_the_server_to_the_last_function(string setting)
    {
        await using var receiver = await Receiver.StartAsync();
        await using (var node = await StartAsync(setting, receiver.Address))
        {
            var response = await node.Client.PostAsync("/shop/order?wait=cascade", null);
            response.EnsureSuccessStatusCode();
        }

        var trace = TraceOf(receiver);
        Assert.Equal(
            """
            SERVER POST /shop/order
              INTERNAL shop/order
                CONSUMER shop/confirm
                  CONSUMER process shop/ship

            """,
            trace.Tree()
        );
        var counted = Read(receiver, "/v1/metrics", MetricsRequest.Parser)
            .SelectMany(request => request.ResourceMetrics)
            .ToList();
        Assert.All(counted, metrics => Assert.Equal("1", TextOf(metrics.Resource, "node")));
        var runs = counted
            .SelectMany(metrics => metrics.ScopeMetrics)
            .SelectMany(scope => scope.Metrics)
            .Last(metric => metric.Name == "waverless.invocation.duration");
        Assert.Equal("s", runs.Unit);
        Assert.Equal([1, 1, 1], runs.Histogram.DataPoints.Select(point => (int)point.Count));
        var line = Read(receiver, "/v1/logs", LogsRequest.Parser)
            .SelectMany(request => request.ResourceLogs)
            .SelectMany(logs => logs.ScopeLogs)
            .SelectMany(scope => scope.LogRecords)
            .Single(record => record.Body.Text.Contains("on its way", StringComparison.Ordinal));
        Assert.Equal(trace.Roots.Single().TraceId, line.TraceId);
        Assert.Equal(trace.Find("process shop/ship").SpanId, line.SpanId);
    }

    [Fact]
    public async Task Each_signal_can_have_an_address_and_headers_of_its_own()
    {
        await using var common = await Receiver.StartAsync();
        await using var own = await Receiver.StartAsync();
        await using (
            var node = await StartAsync(
                "OTEL_EXPORTER_OTLP_ENDPOINT",
                common.Address,
                ("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", $"{own.Address}/tenant/spans"),
                ("OTEL_EXPORTER_OTLP_TRACES_HEADERS", "tenant=shop"),
                ("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "http/protobuf")
            )
        )
        {
            (await node.Client.PostAsync("/shop/order", null)).EnsureSuccessStatusCode();
        }

        Assert.All(own.Requests, request => Assert.Equal("/tenant/spans", request.Path));
        Assert.NotEmpty(own.Requests);
        Assert.All(own.Tenants, tenant => Assert.Equal("shop", tenant));
        Assert.Contains(common.Requests, request => request.Path == "/v1/metrics");
        Assert.DoesNotContain(common.Requests, request => request.Path == "/v1/traces");
    }

    [Fact]
    public async Task An_invalid_endpoint_throws_an_error_that_names_the_setting()
    {
        var failure = await Assert.ThrowsAsync<FormatException>(() =>
            StartAsync("OTEL_EXPORTER_OTLP_LOGS_ENDPOINT", "collector")
        );

        Assert.Contains("OTEL_EXPORTER_OTLP_LOGS_ENDPOINT", failure.Message, Ordinal);
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    [Theory]
    [InlineData("OTEL_SDK_DISABLED", "true")]
    [InlineData("OTEL_TRACES_EXPORTER", "none")]
    public async Task Traces_are_not_exported_when_disabled_by_an_OTEL_variable(
        string variable,
        string value
    )
    {
        await using var receiver = await Receiver.StartAsync();
        await using (
            var node = await StartAsync(
                "OTEL_EXPORTER_OTLP_ENDPOINT",
                receiver.Address,
                (variable, value)
            )
        )
        {
            (await node.Client.PostAsync("/shop/order", null)).EnsureSuccessStatusCode();
        }

        Assert.DoesNotContain(receiver.Requests, request => request.Path == "/v1/traces");
    }

    private static Task<WebNode> StartAsync(
        string setting,
        string address,
        params (string Key, string Value)[] more
    ) =>
        WebNode.StartAsync(
            w =>
                w.AddFunction(
                        "shop/order",
                        (FunctionContext context) => context.SetAsync("order_1", "tea"u8).AsTask(),
                        f => f.Post().Writes("order_{}")
                    )
                    .AddFunction(
                        "shop/confirm",
                        (FunctionContext context) =>
                            context.EnqueueTextAsync("shop/ship", "order_1").AsTask(),
                        f => f.OnSet("order_{}").Sends("shop/ship")
                    )
                    .AddFunction(
                        "shop/ship",
                        (FunctionContext context) =>
                            context.Log(LogLevel.Information, "order_1 is on its way"),
                        f => f.OnMessage()
                    ),
            build: builder =>
            {
                builder.Configuration[setting] = address;
                foreach (var (key, value) in more)
                {
                    builder.Configuration[key] = value;
                }
            }
        );

    private static SentTrace TraceOf(Receiver receiver) =>
        new(
            Read(receiver, "/v1/traces", TraceRequest.Parser)
                .SelectMany(request => request.ResourceSpans)
                .SelectMany(spans => spans.ScopeSpans)
                .SelectMany(scope => scope.Spans)
        );

    private static IEnumerable<T> Read<T>(Receiver receiver, string path, MessageParser<T> parser)
        where T : IMessage<T>
    {
        var requests = receiver.Requests.Where(request => request.Path == path).ToList();
        Assert.All(requests, request => Assert.Equal("application/x-protobuf", request.Type));
        return requests.Select(request => parser.ParseFrom(request.Body));
    }

    private static string? TextOf(Resource resource, string key) =>
        resource.Attributes.SingleOrDefault(attribute => attribute.Key == key)?.Value.Text;

    private sealed class SentTrace
    {
        private readonly List<Span> _spans;

        /// <summary>
        /// Selects the trace of the order, because other tests may run at the same time.
        /// </summary>
        public SentTrace(IEnumerable<Span> sent)
        {
            var all = sent.ToList();
            var trace = all.First(span => span.Name == "shop/order").TraceId;
            _spans = [.. all.Where(span => span.TraceId == trace)];
        }

        public IEnumerable<Span> Roots => _spans.Where(span => span.ParentSpanId.IsEmpty);

        public Span Find(string name) => _spans.Single(span => span.Name == name);

        public string Tree()
        {
            var text = new StringBuilder();
            Write(text, ByteString.Empty, 0);
            return text.ToString();
        }

        private void Write(StringBuilder text, ByteString parent, int depth)
        {
            foreach (var span in _spans.Where(span => span.ParentSpanId == parent))
            {
                var kind = span.Kind.ToString().ToUpperInvariant();
                text.Append(' ', depth * 2).Append(kind).Append(' ').Append(span.Name).Append('\n');
                Write(text, span.SpanId, depth + 1);
            }
        }
    }
}
