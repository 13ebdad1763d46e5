using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Waverless.ClusterProcesses;

/// <summary>
/// Counts the results of requests: a response, a documented error, or a failed connection to a
/// killed node. Any other result is a defect. Thread-safe.
/// </summary>
internal sealed class Tally
{
    private static readonly string[] Typed =
    [
        "unavailable",
        "node_lost",
        "overloaded",
        "queue_full",
        "timed_out",
    ];

    private readonly ConcurrentDictionary<string, int> _counts = new(StringComparer.Ordinal);
    private readonly ConcurrentQueue<string> _defects = new();
    private readonly ConcurrentQueue<string> _refusals = new();
    private int _asked;
    private int _settled;

    public int Answered => Of("answered");

    /// <summary>Number of requests that were rejected before they had any effect.</summary>
    public int Refused => Of("unavailable") + Of("overloaded") + Of("queue_full");

    /// <summary>Number of requests that may or may not have been processed.</summary>
    public int Unknown => Of("node_lost") + Of("timed_out");

    /// <summary>Number of completed requests.</summary>
    public int Settled => Volatile.Read(ref _settled);

    /// <summary>
    /// Sends a request and counts its result. Returns the response, or null if there is none.
    /// </summary>
    public async Task<string?> AskAsync(
        ProcessNode node,
        HttpMethod method,
        string path,
        string body
    )
    {
        Interlocked.Increment(ref _asked);
        var mayBeAway = node.MayBeAway;
        try
        {
            using var request = new HttpRequestMessage(method, path);
            if (method != HttpMethod.Get)
            {
                request.Content = new StringContent(body);
            }

            using var response = await node.Http.SendAsync(request);
            var text = await response.Content.ReadAsStringAsync();
            if (response.StatusCode == HttpStatusCode.OK)
            {
                Count("answered");
                return text;
            }

            CountRefusal(node, path, response, text);
        }
        catch (Exception e)
            when (e is HttpRequestException or SocketException && (mayBeAway || node.MayBeAway))
        {
            Count("not running");
        }
        catch (Exception e)
            when (e is HttpRequestException or SocketException or OperationCanceledException)
        {
            Wrong($"node {node.Id} {path}: {e.Message}");
        }
        finally
        {
            Interlocked.Increment(ref _settled);
        }

        return null;
    }

    /// <summary>Records a wrong response.</summary>
    public void Wrong(string what) => _defects.Enqueue(what);

    /// <summary>Asserts that every request had an expected result.</summary>
    public void Check()
    {
        Assert.Equal(_asked, _settled);
        Assert.True(_defects.IsEmpty, $"{this}\n{string.Join('\n', _defects.Take(20))}");
    }

    /// <summary>Asserts that every request got a response.</summary>
    public void CheckAllResponded()
    {
        Check();
        Assert.True(_asked == Answered, $"{this}\n{string.Join('\n', _refusals.Take(20))}");
    }

    public override string ToString() =>
        $"{_asked} asked: "
        + string.Join(", ", _counts.OrderBy(c => c.Key).Select(c => $"{c.Value} {c.Key}"))
        + $", {_defects.Count} wrong";

    private int Of(string what) => _counts.GetValueOrDefault(what);

    private void CountRefusal(
        ProcessNode node,
        string path,
        HttpResponseMessage response,
        string text
    )
    {
        var code = CodeOf(response, text);
        var tellsWhen =
            response.Headers.RetryAfter is not null
            || response.StatusCode
                is not (HttpStatusCode.TooManyRequests or HttpStatusCode.ServiceUnavailable);
        if (Typed.Contains(code, StringComparer.Ordinal) && tellsWhen)
        {
            Count(code!);
            _refusals.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} node {node.Id} {path}: {text}");
        }
        else
        {
            Wrong($"node {node.Id} {path}: {(int)response.StatusCode} {text}");
        }
    }

    private static string? CodeOf(HttpResponseMessage response, string text)
    {
        if (response.Content.Headers.ContentType?.MediaType != "application/problem+json")
        {
            return null;
        }

        using var problem = JsonDocument.Parse(text);
        return problem.RootElement.GetProperty("code").GetString();
    }

    private void Count(string what) => _counts.AddOrUpdate(what, 1, (_, count) => count + 1);
}
