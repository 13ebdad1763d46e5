using System.Buffers;
using System.Text.Json;

namespace Waverless.Views;

/// <summary>The result of a view: a JSON object or an error.</summary>
/// <param name="Json">The object in UTF-8. Empty if there is an error.</param>
/// <param name="Code">
/// The error code of the management API, such as <c>not_found</c>. Null on success.
/// </param>
/// <param name="Message">The error message. Null on success.</param>
internal readonly record struct ViewResponse(
    ReadOnlyMemory<byte> Json,
    string? Code = null,
    string? Message = null
)
{
    /// <summary>The requested item does not exist.</summary>
    public const string NotFound = "not_found";

    /// <summary>An argument is invalid.</summary>
    public const string BadRequest = "bad_request";

    /// <summary>The requested node does not respond.</summary>
    public const string NodeUnresponsive = "node_silent";

    /// <summary>
    /// Creates a result. <paramref name="write"/> writes the properties of the JSON object.
    /// </summary>
    public static ViewResponse Of(Action<Utf8JsonWriter> write)
    {
        var body = new ArrayBufferWriter<byte>(1_024);
        using (var json = new Utf8JsonWriter(body))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        return new ViewResponse(body.WrittenMemory);
    }

    public static ViewResponse Error(string code, string message) => new(default, code, message);
}
