using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using ModelContextProtocol;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;
using Waverless.Connectors.Support;
using Waverless.Flow;
using Waverless.Mcp;
using Waverless.Tools;
using Waverless.Workflows;

namespace Waverless.Connectors.Mcp;

public sealed class QuestionTests
{
    private const string Question = """
        {"message":"Order?","requestedSchema":{"type":"object","required":["count"],"properties":{
          "count":{"type":"integer","minimum":1,"maximum":9},
          "note":{"type":"string","maxLength":2},
          "mail":{"type":"string","format":"email"},
          "link":{"type":"string","format":"uri"},
          "day":{"type":"string","format":"date"},
          "at":{"type":"string","format":"date-time"},
          "isGift":{"type":"boolean"},
          "size":{"type":"string","oneOf":[{"const":"s","title":"Small"}]},
          "extras":{"type":"array","maxItems":1,"items":{"type":"string","enum":["milk","lemon"]}}}}}
        """;

    private const string Valid = """
        {"count":2.0,"note":"😀😀","mail":"a@example.com","link":"https://example.com","day":"2026-02-28",
         "at":"2026-02-28T09:30:00.5+01:00","isGift":false,"size":"s","extras":["milk"]}
        """;

    private static readonly (string Content, string Error)[] Invalid =
    [
        ("null", "'count' is missing"),
        ("""{"count":"2"}""", "'count' does not"),
        ("""{"count":null}""", "'count' does not"),
        ("""{"count":1.5}""", "'count' does not"),
        ("""{"count":0}""", "'count' does not"),
        ("""{"count":1e400}""", "'count' does not"),
        ("""{"count":1,"note":"abc"}""", "'note' does not"),
        ("""{"count":1,"mail":"Ann <a@example.com>"}""", "'mail' does not"),
        ("""{"count":1,"link":"/etc"}""", "'link' does not"),
        ("""{"count":1,"day":"2026-02-30"}""", "'day' does not"),
        ("""{"count":1,"at":"2026-02-28"}""", "'at' does not"),
        ("""{"count":1,"at":"2026-02-28T09:30:00"}""", "'at' does not"),
        ("""{"count":1,"link":"https://example.com/a b"}""", "'link' does not"),
        ("""{"count":1,"isGift":"no"}""", "'isGift' does not"),
        ("""{"count":1,"size":"Small"}""", "'size' does not"),
        ("""{"count":1,"extras":["sugar"]}""", "'extras' does not"),
        ("""{"count":1,"extras":["milk","lemon"]}""", "'extras' does not"),
    ];

    [Fact]
    public async Task A_question_stays_open_until_an_answer_matches_its_schema()
    {
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddWorkflow<object?, string>("a/order", OrderAsync, f => f.AsTool(new()))
                .Services.AddMcpServer()
                .WithWaverlessTasks()
        );
        await using var ann = await WebHost.ConnectAsync(host.Url, "ann@acme", elicitation: new());
        var task = await ann.StartAsync("a_order");
        var open = await ann.WaitAsync<InputRequiredTaskResult>(task);

        await RefusesAsync("yes", Valid, "not the result of an elicitation");
        foreach (var (content, error) in Invalid)
        {
            await RefusesAsync("accept", content, error);
        }

        await AnswerAsync("accept", Valid);
        Assert.Equal("2.0", await ann.ResultOfAsync(task));

        async Task RefusesAsync(string action, string content, string error) =>
            Assert.Contains(
                error,
                (
                    await Assert.ThrowsAsync<McpProtocolException>(() =>
                        AnswerAsync(action, content)
                    )
                ).Message
            );

        async Task AnswerAsync(string action, string content) =>
            await ann.UpdateTaskAsync(
                new()
                {
                    TaskId = task,
                    InputResponses = new Dictionary<string, InputResponse>
                    {
                        [open.InputRequests!.Keys.Single()] = InputResponse.FromElicitResult(
                            new()
                            {
                                Action = action,
                                Content = JsonSerializer.Deserialize<
                                    Dictionary<string, JsonElement>
                                >(content),
                            }
                        ),
                    },
                }
            );
    }

    [Fact]
    public async Task A_task_stays_alive_and_shows_its_question_only_to_a_client_with_elicitation()
    {
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddWorkflow<object?, string>("a/order", OrderAsync, f => f.AsTool(new()))
                .Services.AddMcpServer()
                .WithWaverlessTasks()
        );
        await using var able = await WebHost.ConnectAsync(
            host.Url,
            handlers: new() { ElicitationHandler = (_, _) => new(new ElicitResult()) }
        );
        var task = await able.StartAsync("a_order");
        var first = await able.WaitAsync<InputRequiredTaskResult>(task);

        foreach (
            var declared in new ElicitationCapability?[]
            {
                null,
                new() { Url = new() },
            }
        )
        {
            await using var unable = await WebHost.ConnectAsync(host.Url, elicitation: declared);

            // The SDK sends a fast refusal with status 400, which its client throws as another type.
            var refusal = await Assert.ThrowsAnyAsync<Exception>(async () =>
                await unable.GetTaskAsync(task)
            );
            Assert.Contains("declares form elicitation", refusal.Message);
        }

        await Eventually.HoldsAsync(async () =>
            (await able.WaitAsync<InputRequiredTaskResult>(task)).TimeToLive > first.TimeToLive
        );
    }

    [Fact]
    public async Task An_answered_question_is_not_listed_again()
    {
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddWorkflow<object?, string[]>(
                    "a/order",
                    (flow, _) => Task.WhenAll(OrderAsync(flow, null), OrderAsync(flow, null)),
                    f => f.AsTool(new())
                )
                .Services.AddMcpServer()
                .WithWaverlessTasks()
        );
        await using var ann = await WebHost.ConnectAsync(host.Url, "ann@acme", elicitation: new());
        var task = await ann.StartAsync("a_order");
        var keys = await Eventually.FindAsync(async () =>
            await ListAsync() is [_, _] both ? both : null
        );
        var (control, target) = (host.Get<IFlowControl>(), FlowTarget.ForApp("a"));
        await control.PauseAsync(target);

        var listing = AnswerAndListAsync();
        await Task.WhenAny(listing, Task.Delay(500));
        await control.ResumeAsync(target);

        Assert.Equal([keys[1]], await listing);

        async Task<string[]> ListAsync() =>
            [.. (await ann.WaitAsync<InputRequiredTaskResult>(task)).InputRequests!.Keys];

        async Task<string[]> AnswerAndListAsync()
        {
            var content = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>(Valid);
            var answer = InputResponse.FromElicitResult(
                new() { Action = "accept", Content = content }
            );
            var answers = new Dictionary<string, InputResponse> { [keys[0]] = answer };
            await ann.UpdateTaskAsync(new() { TaskId = task, InputResponses = answers });
            return await ListAsync();
        }
    }

    private static async Task<string> OrderAsync(WorkflowContext flow, object? _) =>
        (await flow.AskUser(JsonSerializer.Deserialize<ElicitRequestParams>(Question)!))!
            .Content!["count"]
            .ToString();
}
