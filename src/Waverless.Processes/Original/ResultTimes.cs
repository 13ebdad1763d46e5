using System.Buffers;
using System.Text.Json;

namespace Waverless.Processes.Original;

/// <summary>Adds timestamps to a response, as the original Waverless does.</summary>
internal static class ResultTimes
{
    private const string ArrivalTimeKey = "req_arrive_time";
    private const string StartTimeKey = "bf_exec_time";

    /// <summary>
    /// Returns a response with timestamp properties added. A response that is not a JSON object is
    /// returned unchanged.
    /// </summary>
    /// <param name="response">Response of the function.</param>
    /// <param name="moment">Time of the call in Unix milliseconds.</param>
    public static ReadOnlyMemory<byte> Add(ReadOnlyMemory<byte> response, long moment)
    {
        try
        {
            using var document = JsonDocument.Parse(response);
            return document.RootElement.ValueKind == JsonValueKind.Object
                ? Add(document.RootElement, moment)
                : response;
        }
        catch (JsonException)
        {
            return response;
        }
    }

    private static ReadOnlyMemory<byte> Add(JsonElement response, long moment)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        foreach (var property in response.EnumerateObject())
        {
            if (property.Name is not (ArrivalTimeKey or StartTimeKey))
            {
                property.WriteTo(json);
            }
        }

        json.WriteNumber(ArrivalTimeKey, moment);
        json.WriteNumber(StartTimeKey, moment);
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenMemory;
    }
}
