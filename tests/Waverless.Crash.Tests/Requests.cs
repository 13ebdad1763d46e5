using System.Net;
using System.Net.Sockets;

namespace Waverless.Crash;

/// <summary>Sends requests to a node that may be killed before it answers.</summary>
internal static class Requests
{
    /// <summary>
    /// Returns the body of a response with status 200. Null if the node ended before it answered.
    /// </summary>
    public static async Task<string?> TryAsync(Func<Task<HttpResponseMessage>> send)
    {
        try
        {
            using var response = await send();
            var body = await response.Content.ReadAsStringAsync();
            Assert.True(response.StatusCode == HttpStatusCode.OK, $"{response.StatusCode} {body}");
            return body;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or IOException)
        {
            return null;
        }
    }

    /// <summary>Repeats a check until nothing is missing. Fails after a timeout.</summary>
    /// <param name="missing">Describes what is missing. Returns null if nothing is.</param>
    public static async Task UntilNothingIsMissingAsync(Func<Task<string?>> missing) =>
        await Eventually.ReadAsync(missing, what => what is null);
}
