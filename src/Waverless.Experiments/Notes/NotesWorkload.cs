using System.Text;
using System.Text.Json;
using Waverless.Experiments.Load;
using Waverless.Experiments.Words;

namespace Waverless.Experiments.Notes;

/// <summary>Requests of signed-in users to the notes application.</summary>
/// <param name="Name">Name of the workload in the results.</param>
/// <param name="Calls">The requests. A request that is listed twice is sent twice as often.</param>
internal sealed record NotesWorkload(string Name, IReadOnlyList<HttpCall> Calls)
{
    public const int PreviewBytes = 32 << 10;

    private const int StoredNotes = 14;
    private const int NoteBytes = 400;
    private const int Lists = 2;
    private const int Searches = 2;
    private const int Writes = 2;
    private const string Html = "<h1>Tea</h1>";

    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Creates accounts and notes, and checks the response to each kind of request.</summary>
    /// <returns>One workload that reads and writes notes, and one that previews a long text.</returns>
    /// <exception cref="WrongResponseException">A response was wrong.</exception>
    public static async Task<(NotesWorkload Notes, NotesWorkload Preview)> PrepareAsync(
        IReadOnlyList<HttpMessageInvoker> nodes,
        TimeProvider time,
        CancellationToken ct
    )
    {
        await ExpectAsync(Get("health/ready", ""), "Healthy");
        var reader = await RetryAsync(() => RegisterAsync(nodes[0], ct), time, ct);
        List<HttpCall> reads = [];
        for (var number = 1; number <= StoredNotes; number++)
        {
            var json = await WaitForAsync(nodes[0], Create(number, reader), "Tea", time, ct);
            var note = JsonSerializer.Deserialize(json, NotesJson.Default.Note)!;
            reads.Add(Get($"content/notes/{note.Id}", reader));
        }

        var (list, search) = (Get("lists/mine", reader), Get("lists/search?text=steep", reader));
        var preview = Post(
            "markdown/render",
            reader,
            Encoding.UTF8.GetBytes(Text(PreviewBytes, 0))
        );
        preview = preview with { ContentType = "text/plain" };
        // Search for the closing tag without its angle brackets, because they are escaped in the JSON
        // response.
        await ExpectAsync(reads[0], "/strong");
        await ExpectAsync(list, $"Note {StoredNotes}");
        await ExpectAsync(search, $"Note {StoredNotes}");
        await ExpectAsync(preview, Html);

        // New notes are written by a second user, so that the first user's lists and searches
        // return the same results in every run.
        var write = Create(0, await RetryAsync(() => RegisterAsync(nodes[0], ct), time, ct));
        HttpCall[] mix =
        [
            .. reads,
            .. Enumerable.Repeat(list, Lists),
            .. Enumerable.Repeat(search, Searches),
            .. Enumerable.Repeat(write, Writes),
        ];
        return (new("notes", mix), new("preview", [preview]));

        Task ExpectAsync(HttpCall call, string text) =>
            Task.WhenAll(nodes.Select(node => WaitForAsync(node, call, text, time, ct)));
    }

    /// <summary>
    /// Waits until a request has succeeded on each node, so that the connections between the nodes
    /// are open before the measurement starts.
    /// </summary>
    /// <exception cref="WrongResponseException">The request did not succeed in time.</exception>
    public Task ConnectAsync(
        IReadOnlyList<HttpMessageInvoker> nodes,
        TimeProvider time,
        CancellationToken ct
    ) => Task.WhenAll(nodes.Select(node => WaitForAsync(node, Calls[0], "Tea", time, ct)));

    /// <summary>Creates an account, and returns the cookie of its session.</summary>
    private static async Task<string> RegisterAsync(HttpMessageInvoker node, CancellationToken ct)
    {
        var (_, cookie) = await SendAsync(node, Post("auth/register", "", []), ct);
        return cookie!.Split(';')[0];
    }

    private static HttpCall Create(int number, string cookie) =>
        Post(
            "content/notes",
            cookie,
            JsonSerializer.SerializeToUtf8Bytes(
                new NoteInput($"Note {number}", Text(NoteBytes, number), ["drinks"]),
                NotesJson.Default.NoteInput
            )
        );

    private static string Text(int bytes, int seed) =>
        "# Tea\n\nSteep for **3 minutes**.\n\n"
        + Encoding.ASCII.GetString(SampleText.Make(bytes, seed));

    private static HttpCall Get(string path, string cookie) =>
        new(new Uri($"http://localhost/{path}"), HttpMethod.Get)
        {
            Headers = cookie.Length > 0 ? [new("Cookie", cookie)] : [],
        };

    private static HttpCall Post(string path, string cookie, byte[] body) =>
        Get(path, cookie) with
        {
            Method = HttpMethod.Post,
            Body = body,
            ContentType = "application/json",
        };

    /// <summary>Repeats a request until its response contains the expected text.</summary>
    private static Task<string> WaitForAsync(
        HttpMessageInvoker node,
        HttpCall call,
        string expected,
        TimeProvider time,
        CancellationToken ct
    ) =>
        RetryAsync(
            async () =>
            {
                var (text, _) = await SendAsync(node, call, ct);
                return text.Contains(expected, StringComparison.Ordinal)
                    ? text
                    : throw BadResponse(
                        call,
                        $"returned '{text}'; expected a response with '{expected}'"
                    );
            },
            time,
            ct
        );

    /// <summary>
    /// Repeats a step until it succeeds. A step can fail at first, because new nodes need time to
    /// find each other and because the lists of notes are updated asynchronously.
    /// </summary>
    private static async Task<string> RetryAsync(
        Func<Task<string>> step,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var began = time.GetTimestamp();
        while (true)
        {
            try
            {
                return await step();
            }
            catch (WrongResponseException) when (time.GetElapsedTime(began) < ReadyTimeout)
            {
                await Task.Delay(PollInterval, time, ct);
            }
        }
    }

    private static async Task<(string Text, string? Cookie)> SendAsync(
        HttpMessageInvoker node,
        HttpCall call,
        CancellationToken ct
    )
    {
        try
        {
            using var request = call.ToRequest();
            using var response = await node.SendAsync(request, ct);
            var text = await response.Content.ReadAsStringAsync(ct);
            response.Headers.TryGetValues("Set-Cookie", out var cookies);
            return response.IsSuccessStatusCode
                ? (text, cookies?.First())
                : throw BadResponse(
                    call,
                    $"returned status {(int)response.StatusCode} and '{text}'"
                );
        }
        catch (HttpRequestException e)
        {
            throw BadResponse(call, $"failed: {e.Message.TrimEnd('.')}");
        }
    }

    private static WrongResponseException BadResponse(HttpCall call, string what) =>
        new($"{call.Method} {call.Url.PathAndQuery} {what}.");
}
