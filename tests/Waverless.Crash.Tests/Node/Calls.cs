using System.Net;
using System.Net.Sockets;

namespace Waverless.Crash.Node;

/// <summary>Sends requests to a node that may end before it answers.</summary>
internal static class Calls
{
    /// <summary>Posts a text. Returns false if the node ended before it answered.</summary>
    public static async Task<bool> PostAsync(
        HttpClient http,
        string path,
        string body,
        string? idempotencyKey = null
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Content = new StringContent(body),
        };
        if (idempotencyKey is not null)
        {
            request.Headers.Add("Idempotency-Key", idempotencyKey);
        }

        try
        {
            using var response = await http.SendAsync(request);
            var reply = await response.Content.ReadAsStringAsync();
            Assert.True(
                response.StatusCode is HttpStatusCode.OK or HttpStatusCode.NoContent,
                $"{path} {body}: {response.StatusCode} {reply}"
            );
            return true;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or IOException)
        {
            return false;
        }
    }

    /// <summary>Parses a list of ids that the node has returned.</summary>
    public static HashSet<int> Ids(string list) =>
        [.. list.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse)];
}
