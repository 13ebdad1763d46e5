using System.Text;
using RabbitMQ.Client;
using Waverless.Hosting.Connectors;
using Waverless.RabbitMQ;

namespace Waverless.Connectors.RabbitMq;

public sealed class FormatTests
{
    private const string Transit = "application/vnd.masstransit+json";
    private const string Cloud = "application/cloudevents+json; charset=utf-8";
    private const string Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    private const string Content = """{"id":"7","amount":"1.50"}""";
    private const string Wrapped = $$"""
        {"messageId":"m1","messageType":["urn:message:Waverless.Connectors.RabbitMq:FormatTests+Bill"],
         "message":{{Content}},"headers":{"tenant-id":"acme","MT-Activity-Id":"{{Trace}}","n":1} }
        """;
    private const string Event = $$"""
        {"specversion":"1.0","id":"e1","source":"/till","type":"billed","traceparent":"{{Trace}}",
         "data":{{Content}} }
        """;

    private static readonly MessageMapping _mapping = new("tenant-id", "ordering-key");

    [Fact]
    public void An_envelope_supplies_the_id_the_tenant_the_headers_and_the_trace()
    {
        var message = Read("\uFEFF" + Wrapped, Transit);

        Assert.Equal(
            (Content, "m1", "acme", "1", null),
            (TextOf(message), message.Id, message.Tenant, message.Headers["n"], message.Error)
        );
        Assert.Contains(message.Trace.TraceId.ToString(), Trace);
    }

    [Fact]
    public void A_header_can_be_nested_deeper_than_the_default_limit_of_JSON()
    {
        const int Depth = 1_100;
        var nested = Enumerable
            .Range(0, Depth)
            .Aggregate<int, object>(1, (inner, _) => new List<object> { inner });

        var message = Receive(
            Content,
            new() { Headers = new Dictionary<string, object?> { ["nested"] = nested } }
        );

        Assert.Equal(
            $"{new string('[', Depth)}\"1\"{new string(']', Depth)}",
            message.Headers["nested"]
        );
    }

    [Theory]
    [InlineData(Wrapped, Transit, "FromMassTransit(\"urn:")]
    [InlineData(Event, Cloud, "FromCloudEvents(\"billed\")")]
    public void A_message_of_another_type_is_refused_with_its_content(
        string body,
        string type,
        string fix
    ) =>
        Assert.All(
            [
                FormatOf(new QueueOptions().FromCloudEvents("paid"), null),
                FormatOf(new QueueOptions().FromMassTransit<Audit>(), typeof(Bill)),
            ],
            format =>
            {
                var message = Read(body, type, format);
                Assert.Contains(fix, message.Error);
                Assert.Equal(Content, TextOf(message));
            }
        );

    [Fact]
    public void The_members_of_a_parameter_decide_nothing() =>
        Assert.All(
            [typeof(Parcel), typeof(Audit), typeof(OwnEnvelope)],
            parameter =>
            {
                var message = Read(Event, Cloud, FormatOf(new(), parameter));
                Assert.Equal((Content, null), (TextOf(message), message.Error));
                Assert.Contains(
                    "FromMassTransit",
                    Read(Wrapped, Transit, FormatOf(new(), parameter)).Error
                );
            }
        );

    [Theory]
    [InlineData(Wrapped)]
    [InlineData(Event)]
    public void A_declaration_selects_the_format_without_a_content_type(string body)
    {
        var options = new QueueOptions().FromMassTransit<Bill>().FromCloudEvents("billed");

        var message = Read(body, null, FormatOf(options, null));

        Assert.Equal((Content, null), (TextOf(message), message.Error));
    }

    [Theory]
    [InlineData(Content, "application/vnd.masstransit+bson", null, "unknown content type")]
    [InlineData(Content, "application/json; charset=\"utf-16\"", null, "charset 'utf-16'")]
    [InlineData(Wrapped, Transit, "gzip", "encoding 'gzip'")]
    [InlineData($"[{Event}]", "application/cloudevents-batch+json", null, "expected one event")]
    [InlineData(Content, Transit, null, "messageType")]
    [InlineData("""{"message":{},"messageType":["\ud800"]}""", Transit, null, "IsRaw")]
    [InlineData(Content, Cloud, null, "IsRaw")]
    [InlineData("", Cloud, null, "IsRaw")]
    public void An_unreadable_message_is_refused_with_its_body_unless_the_queue_is_raw(
        string body,
        string type,
        string? encoding,
        string reason
    )
    {
        var properties = new BasicProperties { ContentType = type, ContentEncoding = encoding };

        var refused = Receive(body, properties);
        var raw = Receive(body, properties, FormatOf(new() { IsRaw = true }, null));

        Assert.Contains(reason, refused.Error);
        Assert.Equal((body, body, null), (TextOf(refused), TextOf(raw), raw.Error));
    }

    [Theory]
    [InlineData(true, Content)]
    [InlineData(false, Content)]
    [InlineData(true, "tea")]
    [InlineData(false, "tea")]
    [InlineData(false, "")]
    public void A_published_CloudEvent_is_read_back(bool isBinary, string data)
    {
        var sent = Read(Event, Cloud) with
        {
            Id = "e2",
            Payload = Encoding.UTF8.GetBytes(data),
            Headers = new Dictionary<string, string> { ["ce-subject"] = "7" },
        };
        var properties = (_mapping with { PublishedHeaders = ["ce-subject"] }).Write(sent);

        var body = new CloudEventFormat("paid", new("urn:shop"), isBinary).Wrap(sent, properties);

        var read = Receive(Encoding.UTF8.GetString(body.Span), properties, FormatOf(new(), null));
        Assert.Equal(
            (data, "urn:shop\0e2", sent.Trace, null),
            (TextOf(read), read.Id, read.Trace, read.Error)
        );
        Assert.Equal(("paid", "7"), (read.Headers["amqp-type"], read.Headers["amqp-ce-subject"]));
    }

    [Theory]
    [InlineData("MessageId")]
    [InlineData("MT-MessageType")]
    [InlineData("ce-id")]
    [InlineData("cloudEvents:type")]
    public void A_received_id_or_type_is_not_published_but_a_new_value_is(string name)
    {
        var headers = new Dictionary<string, object?> { [name] = "old", ["color"] = "red" };
        var received = Receive(Content, new() { Headers = headers }, FormatOf(new(), null));
        var changed = received with
        {
            Headers = new Dictionary<string, string>(received.Headers) { [name] = "new" },
            TrackedHeaders = [],
        };
        var declared = _mapping with { PublishedHeaders = [name] };

        Assert.Empty(_mapping.Write(received).Headers!);
        Assert.Empty(declared.Write(received).Headers!);
        Assert.Equal([name], declared.Write(changed).Headers!.Keys);
    }

    [Theory]
    [InlineData("x-death", false)]
    [InlineData("color", true)]
    public void An_envelope_expires_unless_the_broker_has_made_it_a_dead_letter(
        string header,
        bool expires
    )
    {
        var properties = new BasicProperties
        {
            ContentType = Transit,
            Headers = new Dictionary<string, object?> { [header] = "" },
        };
        var body = Wrapped.Insert(1, "\"expirationTime\":\"2020-01-01T00:00:00Z\",");

        var message = DeliveryTerms.Read(Receive(body, properties), properties, new());

        Assert.Equal(expires, message.ExpiresAt is not null);
    }

    private static QueueFormat FormatOf(QueueOptions options, Type? parameter) =>
        new(options, parameter);

    private static ConnectorMessage Read(string body, string? type, QueueFormat? format = null) =>
        Receive(body, new() { ContentType = type }, format);

    private static ConnectorMessage Receive(
        string body,
        BasicProperties properties,
        QueueFormat? format = null
    ) =>
        _mapping.Read(
            new("", 1, false, "", "", properties, Encoding.UTF8.GetBytes(body)),
            format ?? FormatOf(new(), typeof(Bill)),
            hasTenants: true
        );

    private static string TextOf(ConnectorMessage message) =>
        Encoding.UTF8.GetString(message.Payload.Span);

    public sealed record Bill(string Id, decimal Amount);

    public sealed record OwnEnvelope(Bill? Message, Bill? Data);

    public sealed record Parcel(int Weight);

    public sealed record Audit(string? MessageId, string? Source);
}
