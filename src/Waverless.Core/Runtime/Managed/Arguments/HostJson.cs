using System.Text.Json;

namespace Waverless.Runtime.Managed;

/// <summary>
/// The JSON options of the host's HTTP endpoints. They apply to the payloads and responses of HTTP
/// requests, but not to stored values or to calls between functions.
/// </summary>
internal sealed class HostJson
{
    /// <summary>Read-only options. Null if the host has not configured any.</summary>
    public JsonSerializerOptions? Options { get; set; }

    /// <summary>Whether the parameters of HTTP requests are bound exactly as in a minimal API.</summary>
    public bool IsStrict { get; set; }
}
