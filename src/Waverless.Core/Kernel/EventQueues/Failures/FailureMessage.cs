using System.Buffers;
using System.Text.Json;

namespace Waverless.Events;

/// <summary>
/// Payload of dead-letter handler functions: the dead letter as JSON, with the same members as in the
/// management API.
/// </summary>
internal static class FailureMessage
{
    /// <summary>Maximum size of a payload that is included, in bytes.</summary>
    public const int PayloadBytesMax = 256 * 1024;

    /// <summary>Returns whether a payload begins like one that <see cref="Of"/> has created.</summary>
    public static bool MayBe(ReadOnlySpan<byte> payload) =>
        payload.StartsWith("{\"id\":\""u8)
        && payload[7..].IndexOf((byte)'"') is >= 0 and var end
        && payload[(7 + end)..].StartsWith("\",\"function\":\""u8);

    public static byte[] Of(DeadLetter letter)
    {
        var payload =
            letter.Record.Kind == EventKind.Message ? letter.Record.Body : letter.Record.Payload;
        var isOmitted = payload.Length > PayloadBytesMax || letter.Record.Stored is not null;
        var record = letter.Record with { Payload = isOmitted ? default : payload };
        var into = new ArrayBufferWriter<byte>(1024);
        using (var json = new Utf8JsonWriter(into))
        {
            json.WriteStartObject();
            DeadLetterJson.WriteMembers(json, letter with { Record = record });
            if (isOmitted)
            {
                json.WriteBoolean("payloadOmitted", true);
            }

            json.WriteEndObject();
        }

        return into.WrittenSpan.ToArray();
    }
}
