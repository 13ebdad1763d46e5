using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;
using ModelContextProtocol;
using ModelContextProtocol.Protocol;
using Waverless.Invocations;

namespace Waverless.Mcp;

/// <summary>Converts the responses of functions to the results of tools.</summary>
internal static class ToolResults
{
    public static JsonTypeInfo<T> TypeOf<T>() =>
        (JsonTypeInfo<T>)McpJsonUtilities.DefaultOptions.GetTypeInfo(typeof(T));

    public static CallToolResult Error(string text) =>
        new() { IsError = true, Content = [new TextContentBlock { Text = text }] };

    public static CallToolResult Of(FunctionTool tool, InvocationResult result)
    {
        if (!result.IsCompleted)
        {
            return Error(result.Error ?? $"The tool has ended with {result.Status}.");
        }

        // An agent cannot follow a redirect.
        if (result.HttpStatus >= 300)
        {
            return Error(
                $"The tool has responded with status {result.HttpStatus}. {result.Text}".TrimEnd()
            );
        }

        var (body, type) = (
            result.Body,
            result.ContentType?.Split(';')[0].Trim().ToLowerInvariant() ?? ""
        );
        var json =
            type is "application/json" || type.EndsWith("+json", StringComparison.Ordinal)
                ? Parse(body.Span)
                : null;
        if (tool.ReturnsContent && json is { ValueKind: JsonValueKind.Object } own)
        {
            return own.Deserialize(TypeOf<CallToolResult>())!;
        }

        if (json is not { ValueKind: JsonValueKind.Object } && tool.AlwaysReturnsObject())
        {
            return Error(
                $"The tool '{tool.Name}' has run, but has not returned the object of its schema. "
                    + $"Make its return type nullable. {result.Text}".TrimEnd()
            );
        }

        ContentBlock content =
            json is { ValueKind: JsonValueKind.String } text
                ? new TextContentBlock { Text = text.GetString()! }
            : type.StartsWith("image/", StringComparison.Ordinal)
                ? ImageContentBlock.FromBytes(body, type)
            : type.StartsWith("audio/", StringComparison.Ordinal)
                ? AudioContentBlock.FromBytes(body, type)
            : type != "application/octet-stream" && Utf8.IsValid(body.Span)
                ? new TextContentBlock { Text = result.Text }
            : new EmbeddedResourceBlock
            {
                Resource = BlobResourceContents.FromBytes(
                    body,
                    $"waverless:{tool.Address}",
                    type is "" ? null : type
                ),
            };
        return new()
        {
            Content = body.IsEmpty ? [] : [content],
            StructuredContent = json is { ValueKind: JsonValueKind.Object } ? json : null,
        };
    }

    private static JsonElement? Parse(ReadOnlySpan<byte> body)
    {
        try
        {
            return JsonElement.Parse(body);
        }
        catch (JsonException)
        {
            // The agent still gets the text.
            return null;
        }
    }
}
