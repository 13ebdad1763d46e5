using System.Text.Json;

namespace Waverless.AspNetCore.Hosts;

/// <summary>Reads server-sent events.</summary>
internal sealed class EventReader : IDisposable
{
    private readonly HttpResponseMessage _response;
    private readonly StreamReader _lines;

    private EventReader(HttpResponseMessage response, Stream body) =>
        (_response, _lines) = (response, new StreamReader(body));

    /// <summary>Connects, and returns when the node has registered the client.</summary>
    public static async Task<EventReader> OpenAsync(HttpClient client, string path)
    {
        var response = await client.GetAsync(path, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.ToString());
        var reader = new EventReader(response, await response.Content.ReadAsStreamAsync());
        Assert.Equal(": hello", await reader._lines.ReadLineAsync());
        return reader;
    }

    /// <summary>Returns the next matching event and skips others.</summary>
    public async Task<(string? Name, JsonElement Data)> NextAsync(
        Func<string?, JsonElement, bool>? wanted = null
    )
    {
        string? name = null;
        while (await _lines.ReadLineAsync() is { } line)
        {
            if (line.Length == 0)
            {
                name = null;
            }
            else if (line.StartsWith("event: ", StringComparison.Ordinal))
            {
                name = line["event: ".Length..];
            }
            else if (line.StartsWith("data: ", StringComparison.Ordinal))
            {
                var data = JsonDocument.Parse(line["data: ".Length..]).RootElement;
                if (wanted?.Invoke(name, data) != false)
                {
                    return (name, data);
                }
            }
        }

        throw new InvalidOperationException("The stream has ended.");
    }

    /// <summary>Reads to the end of the stream.</summary>
    public Task EndAsync() => _lines.ReadToEndAsync();

    public void Dispose()
    {
        _lines.Dispose();
        _response.Dispose();
    }
}
