using System.Text.Json;
using RabbitMQ.Client;
using Waverless.Hosting.Connectors;

namespace Waverless.RabbitMQ;

/// <summary>Wraps the messages of a sink.</summary>
internal interface IEnvelopeWriter
{
    /// <summary>Adds the format's properties and headers, and returns the body.</summary>
    /// <exception cref="InvalidOperationException">The format cannot contain the payload.</exception>
    ReadOnlyMemory<byte> Wrap(ConnectorMessage message, BasicProperties properties);

    /// <summary>Creates the exchanges that the format's receivers expect.</summary>
    Task DeclareAsync(IChannel channel, CancellationToken ct) => Task.CompletedTask;
}

/// <summary>The content and the metadata of a received message.</summary>
internal sealed record Envelope(ReadOnlyMemory<byte> Payload, string? ContentType)
{
    /// <summary>Identifies duplicates. Null if the AMQP property applies.</summary>
    public string? Id { get; init; }

    /// <summary>The types that the sender has named, with the most specific type first.</summary>
    public string[] Types { get; init; } = [];

    public bool IsCloudEvent { get; init; }

    /// <summary>The sender's headers inside the body.</summary>
    public List<(string Name, string Value)> Headers { get; } = [];

    /// <summary>Values that become headers with the prefix <c>amqp-</c>, unless they are null.</summary>
    public List<(string Name, string? Value)> Properties { get; } = [];

    /// <summary>The reason for a dead letter. Null if the message can run.</summary>
    public string? Error { get; init; }
}

/// <summary>Reads JSON that can have any shape.</summary>
internal static class JsonBody
{
    public const string MediaType = "application/json";

    public static ReadOnlyMemory<byte> WithoutMark(ReadOnlyMemory<byte> body) =>
        body.Span.StartsWith("\uFEFF"u8) ? body[3..] : body;

    /// <summary>Returns an undefined element if the body is not JSON.</summary>
    public static JsonElement Parse(ReadOnlyMemory<byte> body)
    {
        try
        {
            return JsonElement.Parse(WithoutMark(body).Span);
        }
        catch (JsonException)
        {
            return default;
        }
    }

    public static IEnumerable<JsonProperty> MembersOf(JsonElement json) =>
        json.ValueKind == JsonValueKind.Object
            ? json.EnumerateObject()
            : Enumerable.Empty<JsonProperty>();

    /// <summary>Returns a member whose name can have any case, or an undefined element.</summary>
    public static JsonElement Find(JsonElement json, string name) =>
        MembersOf(json)
            .FirstOrDefault(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            .Value;

    public static string? TextOf(JsonElement json) =>
        json.ValueKind switch
        {
            JsonValueKind.Undefined or JsonValueKind.Null => null,
            JsonValueKind.String => json.GetString(),
            _ => json.GetRawText(),
        };

    public static string MediaTypeOf(string? contentType) =>
        contentType?.Split(';')[0].Trim().ToLowerInvariant() ?? "";

    public static bool IsJson(string? contentType) =>
        MediaTypeOf(contentType) is var type
        && (type == MediaType || type.EndsWith("+json", StringComparison.Ordinal));
}
