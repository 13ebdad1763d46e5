using System.Text;
using System.Text.Json;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Original;

/// <summary>
/// Creates the JSON argument of a function that uses the library of the original Waverless.
/// </summary>
internal static class CallArgument
{
    /// <summary>
    /// Returns the argument for a call. If a key change triggered the call, the argument is an object
    /// that contains the key. Otherwise, the argument is the payload, or <c>{}</c> for an empty
    /// payload.
    /// </summary>
    /// <returns>
    /// The JSON text, or null if the payload is not a JSON object. The library of the original
    /// Waverless can read only objects.
    /// </returns>
    public static string? Of(Call call, uint task)
    {
        if (call.Trigger is Trigger.KeySet or Trigger.KeyDelete or Trigger.KeyExpired)
        {
            return OfKey(call.Key.ToStringUtf8(), task);
        }

        var text = call.Payload.ToStringUtf8();
        var begin = text.AsSpan().TrimStart();
        return begin.IsEmpty ? "{}"
            : begin[0] == '{' ? text
            : null;
    }

    private static string OfKey(string key, uint task)
    {
        using var stream = new MemoryStream();
        using (var json = new Utf8JsonWriter(stream))
        {
            json.WriteStartObject();
            json.WriteNumber("src_called_by", OriginalChannel.Node);
            json.WriteNumber("src_taskid", task);
            json.WriteString("trigger_data_key", key);
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(stream.GetBuffer().AsSpan(0, (int)stream.Length));
    }
}
