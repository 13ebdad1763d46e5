using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using CloudNative.CloudEvents;
using CloudNative.CloudEvents.Core;
using CloudNative.CloudEvents.SystemTextJson;
using RabbitMQ.Client;
using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Reads and writes CloudEvents in structured and binary mode.</summary>
internal sealed class CloudEventFormat(string type, Uri source, bool isBinary) : IEnvelopeWriter
{
    public const string MediaType = "application/cloudevents+json";
    public const string Version = "specversion";

    // The AMQP binding defines the first two prefixes. Clients also use those of HTTP and Kafka.
    private static readonly string[] _prefixes = ["cloudEvents_", "cloudEvents:", "ce-", "ce_"];

    private static JsonEventFormatter Formatter => field ??= new();

    /// <summary>Returns the attribute in a header of binary mode. Null for other headers.</summary>
    public static string? AttributeOf(string header) =>
        Array.Find(_prefixes, one => header.StartsWith(one, StringComparison.OrdinalIgnoreCase))
            is { } prefix
            ? header[prefix.Length..].ToLowerInvariant()
            : null;

    public static Envelope OpenStructured(ReadOnlyMemory<byte> body)
    {
        var received = Formatter.DecodeStructuredModeMessage(
            JsonBody.WithoutMark(body),
            null,
            null
        );
        return EnvelopeOf(
            received,
            received.Data switch
            {
                JsonElement json => new(
                    JsonMarshal.GetRawUtf8Value(json).ToArray(),
                    JsonBody.MediaType
                ),
                string text => new(
                    Encoding.UTF8.GetBytes(text),
                    JsonBody.MediaTypeOf(received.DataContentType)
                ),
                var bytes => new((byte[]?)bytes, received.DataContentType),
            }
        );
    }

    public static Envelope OpenBinary(Envelope raw, Dictionary<string, string> headers)
    {
        var received = new CloudEvent();
        foreach (var (header, value) in headers)
        {
            switch (AttributeOf(header))
            {
                case Version when value != received.SpecVersion.VersionId:
                    throw new FormatException(
                        $"The CloudEvent has the version '{value}'; expected 1.0."
                    );
                case "time"
                    when long.TryParse(value, CultureInfo.InvariantCulture, out var seconds):
                    received.Time = DateTimeOffset.FromUnixTimeSeconds(seconds);
                    break;
                case { } name and not Version:
                    received.SetAttributeFromString(name, value);
                    break;
            }
        }

        Validation.CheckCloudEventArgument(received, nameof(headers));
        return EnvelopeOf(received, new(raw.Payload, raw.ContentType ?? received.DataContentType));
    }

    public ReadOnlyMemory<byte> Wrap(ConnectorMessage message, BasicProperties properties)
    {
        var (headers, json) = (properties.Headers!, JsonBody.Parse(message.Payload));
        var isJson = json.ValueKind != JsonValueKind.Undefined;
        var contentType = isJson ? JsonBody.MediaType : "application/octet-stream";
        var sent = new CloudEvent
        {
            Id = message.Id,
            Type = type,
            Source = source,
        };
        foreach (var (header, value) in headers.ToArray())
        {
            if (header is MessageMapping.TraceParent or MessageMapping.TraceState)
            {
                sent[header] = value;
            }
            else if (AttributeOf(header) is { } name && headers.Remove(header) && name != Version)
            {
                sent.SetAttributeFromString(name, (string)value!);
            }
        }

        if (!isBinary)
        {
            sent.DataContentType ??= contentType;
            sent.Data =
                isJson && JsonBody.IsJson(sent.DataContentType) ? json : message.Payload.ToArray();
            var body = Formatter.EncodeStructuredModeMessage(sent, out var structured);
            properties.ContentType = structured.ToString();
            return body;
        }

        (properties.ContentType, sent.DataContentType) = (
            sent.DataContentType ?? contentType,
            null
        );
        headers[_prefixes[0] + Version] = sent.SpecVersion.VersionId;
        foreach (var (attribute, value) in sent.GetPopulatedAttributes())
        {
            headers[_prefixes[0] + attribute.Name] = attribute.Format(value);
        }

        return message.Payload;
    }

    private static Envelope EnvelopeOf(CloudEvent received, Envelope data)
    {
        data.Properties.Add(("message-id", received.Id));
        foreach (var (attribute, value) in received.GetPopulatedAttributes())
        {
            if (attribute.Name is MessageMapping.TraceParent or MessageMapping.TraceState)
            {
                data.Headers.Add((attribute.Name, attribute.Format(value)));
            }
            else
            {
                data.Properties.Add(($"ce-{attribute.Name}", attribute.Format(value)));
            }
        }

        // An id is unique only within its source.
        return data with
        {
            Id = $"{received.Source!.OriginalString}\0{received.Id}",
            Types = [received.Type!],
            IsCloudEvent = true,
        };
    }
}
