using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Waverless.Events;

/// <summary>Writes a dead letter as JSON for a <see cref="FailureMessage"/>.</summary>
internal static class DeadLetterJson
{
    public static void WriteMembers(Utf8JsonWriter json, DeadLetter letter)
    {
        var record = letter.Record;
        json.WriteString("id", letter.Id.ToString());
        json.WriteString("function", letter.Function.ToString());
        json.WriteString("event", letter.Event.ToString());
        json.WriteString("kind", record.Kind.ToString());
        if (letter.Key is { } key)
        {
            WriteBytes(json, "key", key.Span);
        }

        json.WriteBoolean("parked", letter.IsParked);
        json.WriteNumber("attempts", record.Attempt);
        json.WriteString("createdAt", TimeOf(record.CreatedMs));
        json.WriteString("failedAt", TimeOf(letter.FailedMs));
        json.WriteString("error", ErrorClasses.Name(letter.Error));
        json.WriteString("reason", letter.LastError?.Text ?? record.LastError);

        if (!record.Payload.IsEmpty)
        {
            WriteBytes(json, "payload", record.Payload.Span);
        }

        WriteErrors(json, record);
        if (record.StackTrace is { } trace)
        {
            json.WriteString("stackTrace", trace);
        }
    }

    private static void WriteErrors(Utf8JsonWriter json, EventRecord record)
    {
        json.WriteStartArray("errors");
        foreach (var error in record.Errors)
        {
            json.WriteStartObject();
            json.WriteNumber("attempt", error.Attempt);
            json.WriteString("at", TimeOf(error.TimeMs));
            json.WriteString("error", ErrorClasses.Name(error.Class));
            json.WriteString("reason", error.Text);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    /// <summary>
    /// Writes bytes as a string property if they are valid UTF-8. Otherwise, writes them as base64
    /// and appends <c>Base64</c> to the property name.
    /// </summary>
    private static void WriteBytes(Utf8JsonWriter json, string name, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            json.WriteString(name, Encoding.UTF8.GetString(bytes));
        }
        else
        {
            json.WriteBase64String(name + "Base64", bytes);
        }
    }

    /// <summary>Converts a stored time, which can be outside the range of valid dates.</summary>
    public static DateTimeOffset TimeOf(long timeMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(
            Math.Clamp(timeMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        );
}
