using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Nodes;

/// <summary>A response of the management API.</summary>
/// <param name="Value">The response as a record. Members that the node lacks are empty.</param>
/// <param name="Json">The node's JSON, including members that this version of the tool lacks.</param>
internal sealed record NodeResponse<T>(T Value, JsonElement Json)
{
    /// <exception cref="ToolException">The JSON does not match the record.</exception>
    public NodeResponse(JsonElement json)
        : this(Read(json), json) { }

    /// <summary>Creates a response that consists of a list and, if not null, <c>next</c>.</summary>
    public NodeResponse(string list, IEnumerable<JsonElement> items, string? next = null)
        : this(Join(list, items, next)) { }

    /// <summary>Returns the JSON of each item in a list.</summary>
    public IEnumerable<JsonElement> JsonOf(string list) =>
        Json.TryGetProperty(list, out var items) ? items.EnumerateArray() : [];

    private static T Read(JsonElement json)
    {
        try
        {
            return ApiJson.Read<T>(JsonMarshal.GetRawUtf8Value(json));
        }
        catch (JsonException e)
        {
            throw new ToolException(
                ExitCode.Failed,
                "not_understood",
                $"The response has an unexpected value at {e.Path ?? "$"}; expected a Waverless node."
            );
        }
    }

    private static JsonElement Join(string list, IEnumerable<JsonElement> items, string? next)
    {
        var joined = new JsonObject
        {
            [list] = new JsonArray([.. items.Select(item => JsonObject.Create(item))]),
        };
        if (next is not null)
        {
            joined["next"] = next;
        }

        return JsonElement.Parse(joined.ToJsonString());
    }
}
