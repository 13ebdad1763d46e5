using System.Buffers;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>The fields and files of a form, as the payload of a function.</summary>
/// <remarks>
/// The payload is one line of JSON, followed by the contents of the files. The JSON object has the
/// members <c>fields</c>, with an array of values for each name, and <c>files</c>. Equal forms have equal
/// payloads, whatever boundary the client has chosen. Jobs store this format.
/// </remarks>
/// <param name="Fields">Names and values of the fields.</param>
/// <param name="Files">The files, each with its content.</param>
internal sealed record FormPayload(
    IReadOnlyList<KeyValuePair<string, string[]>> Fields,
    IReadOnlyList<(FormFileHead Head, ReadOnlySequence<byte> Content)> Files
)
{
    /// <summary>Returns the first line of a payload. The contents of the files must follow it.</summary>
    public static byte[] WriteHead(
        IEnumerable<KeyValuePair<string, string[]>> fields,
        IEnumerable<FormFileHead> files
    )
    {
        var into = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(into))
        {
            json.WriteStartObject();
            json.WriteStartObject("fields");
            foreach (var (name, values) in fields)
            {
                json.WriteStartArray(name);
                Array.ForEach(values, json.WriteStringValue);
                json.WriteEndArray();
            }

            json.WriteEndObject();
            json.WriteStartArray("files");
            foreach (var file in files)
            {
                json.WriteStartObject();
                json.WriteString("name", file.Name);
                json.WriteString("fileName", file.FileName);
                json.WriteString("contentType", file.ContentType);
                json.WriteNumber("length", file.Length);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        return [.. into.WrittenSpan, (byte)'\n'];
    }

    /// <summary>Reads a payload. An empty payload is an empty form.</summary>
    /// <exception cref="InvocationRefusedException">The payload is not a form.</exception>
    public static FormPayload Read(FunctionAddress function, ReadOnlySequence<byte> payload)
    {
        try
        {
            return payload.IsEmpty ? new FormPayload([], []) : Read(payload);
        }
        catch (Exception e)
            when (e
                    is JsonException
                        or KeyNotFoundException
                        or InvalidOperationException
                        or ArgumentException
            )
        {
            throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"'{function}' has a parameter for a form, but its payload is not a form. Send an HTTP "
                    + "request with a form to the function's route."
            );
        }
    }

    /// <summary>Returns the values of a field. The name is case-insensitive.</summary>
    public IEnumerable<string> ValuesOf(string name) =>
        Fields
            .Where(entry => entry.Key.Equals(name, StringComparison.OrdinalIgnoreCase))
            .SelectMany(entry => entry.Value);

    private static FormPayload Read(ReadOnlySequence<byte> payload)
    {
        var end = payload.PositionOf((byte)'\n') ?? throw new JsonException();
        using var json = JsonDocument.Parse(payload.Slice(0, end));
        var rest = payload.Slice(payload.GetPosition(1, end));
        var files = new List<(FormFileHead, ReadOnlySequence<byte>)>();
        foreach (var file in json.RootElement.GetProperty("files").EnumerateArray())
        {
            var head = new FormFileHead(
                file.GetProperty("name").GetString()!,
                file.GetProperty("fileName").GetString()!,
                file.GetProperty("contentType").GetString(),
                file.GetProperty("length").GetInt64()
            );
            files.Add((head, rest.Slice(0, head.Length)));
            rest = rest.Slice(head.Length);
        }

        var fields =
            from entry in json.RootElement.GetProperty("fields").EnumerateObject()
            let values = entry.Value.EnumerateArray().Select(value => value.GetString()!)
            select KeyValuePair.Create(entry.Name, values.ToArray());
        return new FormPayload([.. fields], files);
    }
}

/// <summary>Describes a file in a form.</summary>
/// <param name="Name">Name of the form's field.</param>
/// <param name="FileName">Name of the file on the client.</param>
/// <param name="ContentType">Media type. Null if the client has sent none.</param>
/// <param name="Length">Length in bytes.</param>
internal sealed record FormFileHead(string Name, string FileName, string? ContentType, long Length);
