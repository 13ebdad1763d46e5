using System.Net.ServerSentEvents;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Extending;

[Functions("journal", Json = typeof(JournalJson))]
internal static class JournalFunctions
{
    [HttpTrigger(HttpVerb.Post), RpcTrigger]
    public static Posting Plain(Posting posting) => posting;

    [HttpTrigger(HttpVerb.Post), RpcTrigger]
    public static Ok<Posting> Wrapped(Posting posting) => TypedResults.Ok(posting);

    [HttpTrigger(HttpVerb.Post), RpcTrigger]
    public static FunctionResponse Response(Posting? posting) => FunctionResponse.Json(posting!);

    [HttpTrigger(HttpVerb.Post)]
    public static async IAsyncEnumerable<Posting> Items(Posting posting)
    {
        await Task.Yield();
        yield return posting;
    }

    [HttpTrigger(HttpVerb.Post)]
    public static IAsyncEnumerable<SseItem<Posting>> Events(Posting posting) =>
        Items(posting).Select(one => new SseItem<Posting>(one));

    [HttpTrigger(HttpVerb.Post)]
    public static PostingPage Page(Posting posting) => new(Items(posting));

    [Workflow, HttpTrigger(HttpVerb.Post)]
    public static Task<Posting> Flow(WorkflowContext flow, Posting posting) =>
        Task.FromResult(posting);

    [HttpTrigger(HttpVerb.Get), RpcTrigger, QueueTrigger, Function(ContentType = "text/html")]
    public static string? Note(int length) => length < 0 ? null : new('x', length);

    [HttpTrigger(HttpVerb.Get), RpcTrigger]
    public static string Find(string text = "all", int pageSize = 1) => $"{text} {pageSize}";
}

[FunctionClient(typeof(JournalFunctions))]
internal sealed partial class JournalClient;

internal sealed record Posting(DayOfWeek DueDay);

internal sealed record PostingPage(IAsyncEnumerable<Posting> AllItems);

[JsonSerializable(typeof(Posting))]
[JsonSerializable(typeof(PostingPage))]
[JsonSerializable(typeof(int))]
internal sealed partial class JournalJson : JsonSerializerContext;
