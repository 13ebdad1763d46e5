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
    public static ReadOnlyMemory<byte> Add(ReadOnlyMemory<byte> response, long moment) =>
        Set(response, moment, [ArrivalTimeKey, StartTimeKey]);

    /// <summary>Like <see cref="Add"/>, but sets only the time at which the request arrived.</summary>
    public static ReadOnlyMemory<byte> SetArrival(ReadOnlyMemory<byte> response, long moment) =>
        Set(response, moment, [ArrivalTimeKey]);

    private static ReadOnlyMemory<byte> Set(
        ReadOnlyMemory<byte> response,
        long moment,
        string[] names
    )
    {
        try
        {
            using var document = JsonDocument.Parse(response);
            return document.RootElement.ValueKind == JsonValueKind.Object
                ? Set(document.RootElement, moment, names)
                : response;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return response;
        }
    }

    private static ReadOnlyMemory<byte> Set(JsonElement response, long moment, string[] names)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        foreach (var property in response.EnumerateObject())
        {
            if (!names.Contains(property.Name))
            {
                property.WriteTo(json);
            }
        }

        foreach (var name in names)
        {
            json.WriteNumber(name, moment);
        }

        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenMemory;
    }
}
