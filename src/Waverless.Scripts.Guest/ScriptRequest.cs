using System.Text.Json;

namespace Waverless.Scripts;

/// <summary>The HTTP request that has started a function. Its body is the function's input.</summary>
public sealed class ScriptRequest
{
    private readonly JsonElement _json;
    private ReadOnlyMemory<byte>? _body;

    private ScriptRequest(JsonElement json) => _json = json;

    /// <summary>The method, such as <c>POST</c>.</summary>
    public string Method => _json.Text("method")!;

    /// <summary>The path of the URL.</summary>
    public string Path => _json.Text("path")!;

    /// <summary>The encoded query string, which <c>HttpUtility.ParseQueryString</c> can parse.</summary>
    public string Query => _json.Text("query")!;

    /// <summary>The bytes of the body as they were received, for example to verify a signature.</summary>
    public ReadOnlyMemory<byte> Body => _body ??= new Operation("request.body").AskForBody();

    /// <summary>The headers that the host passes on. Repeated values are joined with commas.</summary>
    public IReadOnlyDictionary<string, string> Headers =>
        field ??= _json
            .Headers()
            .GroupBy(header => header.Key, header => header.Value, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(
                values => values.Key,
                values => string.Join(", ", values),
                StringComparer.OrdinalIgnoreCase
            );

    internal static ScriptRequest? Find() =>
        new Operation("request").Ask() is { ValueKind: JsonValueKind.Object } json
            ? new(json)
            : null;
}
