using Waverless.Hosting.Api;

namespace Waverless.AspNetCore.Management.Live;

/// <summary>A server-sent event.</summary>
/// <param name="Name">Type of the event. Null for the default type, which has no name.</param>
/// <param name="Json">A JSON object without line breaks.</param>
internal readonly record struct ServerEvent(string? Name, ReadOnlyMemory<byte> Json)
{
    public static ServerEvent Of(string? name, object record) => new(name, ApiJson.Write(record));
}
