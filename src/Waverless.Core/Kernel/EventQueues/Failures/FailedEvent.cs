using System.Text;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Describes a permanently failed event to the function that handles its dead letter.</summary>
public sealed record FailedEvent
{
    /// <summary>The function that failed.</summary>
    public required FunctionAddress Function { get; init; }

    /// <summary>Id of the dead letter, to replay or drop it with <see cref="IDeadLetters"/>.</summary>
    public required DeadLetterId DeadLetter { get; init; }

    /// <summary>Key of a key event, or the ordering key. Null if the event has neither.</summary>
    public KvKey? Key { get; init; }

    /// <summary>
    /// Payload of a message or timer, or the value of a key event with <c>value: at_event</c>. Empty if
    /// there is none.
    /// </summary>
    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>
    /// Whether the payload was omitted because it exceeds 256 KiB. The dead letter contains the full
    /// payload.
    /// </summary>
    public bool IsPayloadOmitted { get; init; }

    /// <summary>Number of attempts.</summary>
    public int Attempts { get; init; }

    /// <summary>Class of the last error.</summary>
    public ErrorClass Error { get; init; }

    /// <summary>Text of the last error.</summary>
    public string Reason { get; init; } = "";

    /// <summary>
    /// Full text of the exception that caused the last error. Null if the error has another cause.
    /// </summary>
    public string? StackTrace { get; init; }

    /// <summary>Errors of the first attempt and of the most recent attempts, oldest first.</summary>
    public IReadOnlyList<EventError> Errors { get; init; } = [];

    /// <summary>Payload as UTF-8 text.</summary>
    public string Text => Encoding.UTF8.GetString(Payload.Span);

    /// <summary>Parses the JSON payload that a dead-letter handler receives.</summary>
    /// <exception cref="JsonException">The JSON does not describe a dead letter.</exception>
    internal static FailedEvent Parse(ReadOnlyMemory<byte> payload)
    {
        using var document = JsonDocument.Parse(payload);
        var json = document.RootElement;
        if (
            json.ValueKind != JsonValueKind.Object
            || !FunctionAddress.TryParse(TextOf(json, "function"), out var function)
            || !DeadLetterId.TryParse(TextOf(json, "id") ?? "", out var id)
        )
        {
            throw new JsonException("The payload does not describe a dead letter.");
        }

        return new FailedEvent
        {
            Function = function,
            DeadLetter = id,
            Key = Bytes(json, "key") is { } key ? new KvKey(key) : default(KvKey?),
            Payload = Bytes(json, "payload"),
            IsPayloadOmitted = json.TryGetProperty("payloadOmitted", out _),
            Attempts = json.GetProperty("attempts").GetInt32(),
            Error = ClassOf(json),
            Reason = TextOf(json, "reason") ?? "",
            StackTrace = TextOf(json, "stackTrace"),
            Errors = [.. json.GetProperty("errors").EnumerateArray().Select(ErrorOf)],
        };
    }

    private static EventError ErrorOf(JsonElement json) =>
        new(
            json.GetProperty("attempt").GetInt32(),
            json.GetProperty("at").GetDateTimeOffset().ToUnixTimeMilliseconds(),
            ClassOf(json),
            TextOf(json, "reason") ?? ""
        );

    private static ErrorClass ClassOf(JsonElement json) =>
        ErrorClasses.Parse(TextOf(json, "error") ?? "") ?? ErrorClass.Other;

    private static byte[]? Bytes(JsonElement json, string name) =>
        TextOf(json, name) is { } text ? Encoding.UTF8.GetBytes(text)
        : json.TryGetProperty(name + "Base64", out var bytes) ? bytes.GetBytesFromBase64()
        : null;

    private static string? TextOf(JsonElement json, string name) =>
        json.TryGetProperty(name, out var text) ? text.GetString() : null;
}
