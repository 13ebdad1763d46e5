using System.Globalization;
using Microsoft.Extensions.Logging;
using Waverless.Functions;

namespace Waverless.FunctionProcess;

/// <summary>
/// Functions that send requests to the node. The payload contains their arguments.
/// </summary>
internal static class NodeFunctions
{
    public static void Add(FunctionsBuilder functions) =>
        functions
            .Add("echo", call => call.Payload)
            .Add(
                "words",
                call =>
                    Payload.FromJson(
                        call.Payload.Text.Trim()
                            .Split()
                            .Select(word => KeyValuePair.Create(word, 1))
                    )
            )
            .Add(
                "add",
                call =>
                    Payload.FromJson(
                        call.Payload.ReadJson<Dictionary<string, long[]>>()
                            .ToDictionary(word => word.Key, word => word.Value.Sum())
                    )
            )
            .Add(
                "output",
                call =>
                {
                    try
                    {
                        call.AppendOutput("\ud83d");
                    }
                    catch (ArgumentException)
                    {
                        call.AppendOutput("refused \U0001f600");
                    }

                    for (var number = 0; number < 3000; number++)
                    {
                        call.AppendOutput($"ä{number}");
                    }

                    return call.Payload;
                }
            )
            .Add("request", Request)
            .Add("get", GetAsync)
            .Add("set", SetAsync)
            .Add("set_in_batch", SetAsync)
            .Add("answer", AnswerAsync)
            .Add("answer_in_batch", AnswerAsync)
            .Add("cgi", CgiAsync)
            .Add("scan", ScanAsync)
            .Add("copy", CopyAsync)
            .Add("delete", async (call, ct) => await call.DeleteAsync(call.Text, ct))
            .Add("condition", ConditionAsync)
            .Add("call", CallAsync)
            .Add("lock", LockAsync)
            .Add("unlock", UnlockAsync)
            .Add("enqueue", EnqueueAsync)
            .Add("on_set", OnSetAsync)
            .Add("tally", TallyAsync)
            .Add("log", Log);

    /// <summary>Returns the HTTP request with status 404, or "none".</summary>
    private static Payload Request(FunctionCall call)
    {
        if (call.Request is not { } request)
        {
            return "none";
        }

        call.Response.StatusCode = 404;
        call.Response.AddHeader("X-Reason", "sold out");
        var (query, headers) = (request.Query["q"], request.Headers["x-tenant"]);
        return $"{request.Method} {request.Path} {query} {headers}";
    }

    /// <summary>Writes a key, and responds with a status. A third word declares a commit.</summary>
    private static async Task AnswerAsync(FunctionCall call, CancellationToken ct)
    {
        var words = call.Text.Split(' ');
        await call.CommitAsync(new KvBatch().Set(words[0], "written"), ct);
        call.Response.StatusCode = int.Parse(words[1], Invariant);
        if (words.Length > 2)
        {
            call.Response.AddHeader("Waverless-Commit", "true");
        }
    }

    private static async Task<string> CgiAsync(FunctionCall call, CancellationToken ct)
    {
        var words = call.Text.Split(' ');
        await call.CommitAsync(new KvBatch().Set(words[0], "written"), ct);
        var commit = words.Length > 2 ? "waverless-commit: true\n" : "";
        return $"status: {words[1]} Why\r\n{commit}\nStatus: 200\n";
    }

    private static async Task CopyAsync(FunctionCall call, CancellationToken ct) =>
        await call.CommitAsync(
            new KvBatch().Set("to", (await call.GetAsync("from", ct))?.Text ?? ""),
            ct
        );

    /// <summary>Payload <c>KEY</c>: returns the value, or "none".</summary>
    private static async Task<string> GetAsync(FunctionCall call, CancellationToken ct) =>
        (await call.GetAsync(call.Text, ct))?.Text ?? "none";

    /// <summary>
    /// Payload <c>KEY VALUE [LIFETIME_MS]</c>: writes the key and returns the revision.
    /// </summary>
    private static async Task<string> SetAsync(FunctionCall call, CancellationToken ct)
    {
        var words = call.Text.Split(' ');
        TimeSpan? lifetime =
            words.Length > 2 ? TimeSpan.FromMilliseconds(int.Parse(words[2], Invariant)) : null;
        var result = await call.CommitAsync(new KvBatch().Set(words[0], words[1], lifetime), ct);
        return result.Revision.ToString(Invariant);
    }

    /// <summary>
    /// Payload <c>PREFIX</c>: returns the entries as "key=value", separated by commas.
    /// </summary>
    private static async Task<string> ScanAsync(FunctionCall call, CancellationToken ct)
    {
        var found = new List<string>();
        await foreach (var entry in call.ScanAsync(call.Text, ct: ct))
        {
            found.Add($"{entry.Key}={entry.Text}");
        }

        return string.Join(',', found);
    }

    /// <summary>
    /// Payload <c>KEY</c>: writes the key if it does not exist. Returns "committed" or "condition 1
    /// failed".
    /// </summary>
    private static async Task<string> ConditionAsync(FunctionCall call, CancellationToken ct)
    {
        var batch = new KvBatch()
            .RequireAbsent(call.Text + "-never")
            .RequireAbsent(call.Text)
            .Set(call.Text, "first");
        var result = await call.CommitAsync(batch, ct);
        return result.IsCommitted ? "committed" : $"condition {result.FailedCondition} failed";
    }

    /// <summary>
    /// Payload <c>FUNCTION [PAYLOAD]</c>: calls the function and returns its response.
    /// </summary>
    private static Task<Payload> CallAsync(FunctionCall call, CancellationToken ct)
    {
        var words = call.Text.Split(' ', 2);
        return call.InvokeAsync(words[0], words.Length > 1 ? words[1] : default(Payload), ct: ct);
    }

    /// <summary>
    /// Payload <c>KEY</c>: increments the number in the key under a lock, which is released at the
    /// end of the call. Returns the number.
    /// </summary>
    private static async Task<string> LockAsync(FunctionCall call, CancellationToken ct)
    {
        await call.LockAsync(call.Text, ct: ct);
        var before = await call.GetAsync(call.Text, ct);
        var number = int.Parse(before?.Text ?? "0", Invariant) + 1;
        await call.SetAsync(call.Text, number.ToString(Invariant), ct);
        return number.ToString(Invariant);
    }

    /// <summary>
    /// Payload <c>KEY</c>: acquires and releases the lock, and returns its token.
    /// </summary>
    private static async Task<string> UnlockAsync(FunctionCall call, CancellationToken ct)
    {
        await using var held = await call.LockAsync(call.Text, ct: ct);
        return held.Token.ToString(Invariant);
    }

    /// <summary>Payload <c>FUNCTION [PAYLOAD]</c>: sends a message to the function.</summary>
    private static async Task EnqueueAsync(FunctionCall call, CancellationToken ct)
    {
        var words = call.Text.Split(' ', 2);
        var payload = words.Length > 1 ? words[1] : default(Payload);
        await call.CommitAsync(new KvBatch().Enqueue(words[0], payload), ct);
    }

    /// <summary>
    /// Triggered by a key: writes the kind of the change and the attempt to <c>seen_KEY</c>.
    /// </summary>
    private static Task OnSetAsync(FunctionCall call, CancellationToken ct) =>
        call.SetAsync($"seen_{call.Key}", $"{call.Trigger} {call.Attempt}", ct);

    /// <summary>Triggered by a key: increments the number in <c>tally_KEY</c>.</summary>
    private static async Task TallyAsync(FunctionCall call, CancellationToken ct)
    {
        var before = await call.GetAsync($"tally_{call.Key}", ct);
        var number = int.Parse(before?.Text ?? "0", Invariant) + 1;
        await call.SetAsync($"tally_{call.Key}", number.ToString(Invariant), ct);
    }

    /// <summary>Payload <c>TEXT</c>: logs the text as a warning.</summary>
    private static Payload Log(FunctionCall call)
    {
        call.Log(LogLevel.Warning, call.Text);
        return default;
    }

    private static CultureInfo Invariant => CultureInfo.InvariantCulture;
}
