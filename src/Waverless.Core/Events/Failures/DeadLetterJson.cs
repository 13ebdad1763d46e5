using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Waverless.Cluster;

namespace Waverless.Events;

/// <summary>Writes dead letters as JSON.</summary>
internal static class DeadLetterJson
{
    /// <summary>Writes a page of dead letters as JSON properties.</summary>
    /// <param name="json">Writer that is inside a JSON object.</param>
    /// <param name="letters">
    /// The dead letters, each with the node that stores it. A null node is not written.
    /// </param>
    /// <param name="next">Id after which the next page starts. Null for the last page.</param>
    public static void WritePage(
        Utf8JsonWriter json,
        IEnumerable<(NodeId? Node, DeadLetter Letter)> letters,
        DeadLetterId? next
    )
    {
        json.WriteStartArray("deadLetters");
        foreach (var (node, letter) in letters)
        {
            json.WriteStartObject();
            if (node is { } id)
            {
                json.WriteNumber("node", id.Value);
            }

            WriteMembers(json, letter, inFull: false);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        if (next is { } after)
        {
            json.WriteString("next", after.ToString());
        }
    }

    public static void WriteMembers(Utf8JsonWriter json, DeadLetter letter, bool inFull)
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
        WriteTime(json, "createdAt", record.CreatedMs);
        WriteTime(json, "failedAt", letter.FailedMs);
        json.WriteString("error", ErrorClasses.Name(letter.Error));
        json.WriteString("reason", letter.LastError?.Text ?? record.LastError);
        if (!inFull)
        {
            return;
        }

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
            WriteTime(json, "at", error.TimeMs);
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

    private static void WriteTime(Utf8JsonWriter json, string name, long timeMs)
    {
        // A stored timestamp can be outside the range of DateTimeOffset.
        var ms = Math.Clamp(timeMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        json.WriteString(name, DateTimeOffset.FromUnixTimeMilliseconds(ms));
    }
}
