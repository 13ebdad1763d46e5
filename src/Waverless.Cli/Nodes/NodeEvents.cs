using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Nodes;

/// <summary>A stream of server-sent events from a node.</summary>
internal sealed class NodeEvents(HttpResponseMessage response, Uri url) : IDisposable
{
    /// <summary>Type of the last event in a stream that ended because of an error.</summary>
    private const string Error = "error";

    /// <summary>Reads events until the caller cancels.</summary>
    /// <exception cref="ToolException">
    /// The connection was lost, or the node has ended the stream.
    /// </exception>
    public async IAsyncEnumerable<SseItem<JsonElement>> ReadAsync(
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        await using var stream = await response.Content.ReadAsStreamAsync(ct);
        await using var events = SseParser
            .Create(stream, static (_, data) => JsonElement.Parse(data))
            .EnumerateAsync(ct)
            .GetAsyncEnumerator(ct);
        while (await NextAsync(events))
        {
            if (events.Current.EventType == Error)
            {
                var reason = new NodeResponse<ErrorEvent>(events.Current.Data).Value.Text;
                throw NodeFailures.Ended(url, reason is "" ? null : reason);
            }

            yield return events.Current;
        }

        throw NodeFailures.Ended(url, null);
    }

    public void Dispose() => response.Dispose();

    private async ValueTask<bool> NextAsync(IAsyncEnumerator<SseItem<JsonElement>> events)
    {
        try
        {
            return await events.MoveNextAsync();
        }
        catch (Exception e) when (e is IOException or HttpRequestException or JsonException)
        {
            throw NodeFailures.Unreachable(url, e);
        }
    }
}
