using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Workflows;

namespace Waverless.Testing.Outcomes;

/// <summary>Compares the effects of each status with the rule, for each way to start a function.</summary>
[ExpectsLog(Faults.Functions)]
public sealed class ErrorStatusTests : IAsyncLifetime
{
    private const int Attempts = 3;

    private readonly ConcurrentDictionary<string, int> _runs = new();
    private readonly ConcurrentDictionary<string, int> _mails = new();
    private WebApplication _web = null!;

    private WaverlessTestHost Host => _web.Services.GetWaverlessTestHost();

    private IJobs Jobs => _web.Services.GetRequiredService<IJobs>();

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddWaverless(AddFunctions);
        builder.Services.AddWaverlessTesting();
        _web = builder.Build();
        _web.MapWaverless();
        await _web.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _web.StopAsync();
        await _web.DisposeAsync();
    }

    [Theory]
    [InlineData("answer")]
    [InlineData("batched")]
    [InlineData("result")]
    public async Task A_message_fails_with_an_error_status(string function)
    {
        var (answers, batch) = (Answers(), new KvBatch());
        answers.ForEach(answer => batch.Enqueue(function, Encoding.UTF8.GetBytes($"{answer}")));

        await Host.Store("app").CommitAsync(batch).EnsureCommittedAsync();

        var dead = await SettleAsync();
        foreach (var answer in answers)
        {
            await AssertEffectsAsync(answer, commits: !answer.Fails);
            Assert.Equal((answer, answer.Fails), (answer, dead.Contains($"{answer}")));

            // A failed batch repeats its events without using their attempts.
            Assert.True(function == "batched" || _runs[$"{answer}"] == answer.Runs, $"{answer}");
        }
    }

    [Fact]
    public async Task A_job_shows_a_final_status_and_is_a_dead_letter_only_after_retries()
    {
        var jobs = await Answers()
            .ToAsyncEnumerable()
            .Select(
                async (Answer one, CancellationToken ct) =>
                    (one, await Jobs.EnqueueTextAsync("app/answer", $"{one}", ct: ct))
            )
            .ToListAsync();

        var dead = await SettleAsync();

        foreach (var (answer, id) in jobs)
        {
            var job = (await Jobs.FindAsync(id))!;
            await AssertEffectsAsync(answer, commits: !answer.Fails);
            Assert.Equal(
                (
                    answer,
                    answer.Status < 400,
                    answer.Runs,
                    answer.IsRetried,
                    answer.IsRetried ? null : answer.Status
                ),
                (
                    answer,
                    job.State == JobState.Succeeded,
                    job.Attempts,
                    dead.Contains($"{answer}"),
                    job.Result?.HttpStatus
                )
            );
        }
    }

    [Fact]
    public async Task A_workflow_receives_the_failure_of_its_call()
    {
        var (answers, workflows) = (Answers(), _web.Services.GetRequiredService<IWorkflows>());
        foreach (var answer in answers)
        {
            await workflows.StartAsync(
                "app/flow",
                $"{answer}",
                new WorkflowOptions { Id = $"{answer}" }
            );
        }

        var dead = await SettleAsync();

        foreach (var answer in answers)
        {
            var text = (await workflows.FindAsync("app/flow", $"{answer}"))!.Result!.Value.Text;
            await AssertEffectsAsync(answer, commits: !answer.Fails);
            Assert.Contains(answer.Status < 400 ? "done" : $"status {answer.Status}", text);
            Assert.Equal(
                (answer, answer.Runs, answer.IsRetried),
                (answer, _runs[$"{answer}"], dead.Contains($"{answer}"))
            );
        }
    }

    [Theory]
    [InlineData("answer")]
    [InlineData("result")]
    public async Task A_request_commits_unless_its_status_is_a_server_error(string function)
    {
        foreach (var answer in Answers())
        {
            using var response = await PostAsync(function, answer, "Idempotency-Key", $"{answer}");
            using var repeated = await PostAsync(function, answer, "Idempotency-Key", $"{answer}");

            await SettleAsync();
            var commits = answer.Status < 500 || answer.Commits;
            await AssertEffectsAsync(answer, commits);
            Assert.Equal((answer, commits ? 1 : 2), (answer, _runs[$"{answer}"]));
            Assert.Equal(answer.Status, (int)response.StatusCode);
            Assert.Equal("page", await response.Content.ReadAsStringAsync());
            Assert.False(response.Headers.Contains("Waverless-Commit"));
        }
    }

    [Fact]
    public async Task A_queued_request_commits_a_final_status_like_a_request_whose_caller_waits()
    {
        var answers = Answers();
        foreach (var answer in answers)
        {
            (await PostAsync("answer", answer, "Prefer", "respond-async")).Dispose();
        }

        await SettleAsync();

        foreach (var answer in answers)
        {
            await AssertEffectsAsync(answer, commits: !answer.IsRetried);
            Assert.Equal((answer, answer.Runs), (answer, _runs[$"{answer}"]));
        }
    }

    [Fact]
    public async Task The_retry_of_a_caller_repeats_only_a_call_that_has_committed_nothing()
    {
        var answers = Answers();
        foreach (var answer in answers)
        {
            await Host.Store("app").EnqueueTextAsync("caller", $"{answer}");
        }

        await SettleAsync();

        foreach (var answer in answers)
        {
            var commits = answer.Status < 500 || answer.Commits;
            await AssertEffectsAsync(answer, commits);
            Assert.Equal((answer, commits ? 1 : Attempts), (answer, _runs[$"{answer}"]));
        }
    }

    [Theory]
    [InlineData("relay")]
    [InlineData("immediate_relay")]
    public async Task A_caller_does_not_inherit_the_commit_of_the_response_that_it_returns(
        string relay
    )
    {
        var answers = Answers();
        foreach (var answer in answers)
        {
            await Host.Store("app").EnqueueTextAsync(relay, $"{answer}");
        }

        var dead = await SettleAsync();

        Assert.Equal(
            answers.Where(one => one.Status >= 400).Select(one => $"{one}").Order(),
            dead.Order()
        );
    }

    [Fact]
    public async Task A_conflict_of_a_caller_repeats_no_call_that_has_responded()
    {
        foreach (var answer in Answers())
        {
            await Host.Store("app").EnqueueTextAsync("conflicting", $"{answer}");
            await SettleAsync();

            Assert.Equal((answer, 2, 1), (answer, _runs[$"caller {answer}"], _runs[$"{answer}"]));
        }
    }

    [Fact]
    public async Task The_error_of_an_event_quotes_its_response_unless_that_can_be_sensitive()
    {
        await Host.Store("app").EnqueueTextAsync("answer", "404-False");
        await Host.Store("app").EnqueueTextAsync("secret", "");

        await SettleAsync();

        var letters = (await Host.DeadLetters.ListAsync(new() { App = "app" })).Letters;
        Assert.Equal(
            [
                "BadPayload: 'app/answer' responded with status 404: page",
                "BadPayload: 'app/secret' responded with status 404.",
            ],
            letters.Select(letter => letter.Record.LastError).Order()
        );
    }

    [Fact]
    public async Task Another_value_of_the_commit_header_fails_the_run()
    {
        var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
            Host.Invoke("app/unclear")
        );

        Assert.Contains("'Waverless-Commit'", refused.Message);
    }

    private static List<Answer> Answers() =>
        [
            .. from status in new[] { 200, 399, 400, 428, 429, 430, 499, 500, 599 }
                .Concat(TestSeed.Range(4).Select(seed => new Random(seed).Next(400, 600)))
                .Distinct()
            from commits in new[] { false, true }
            select new Answer(status, commits),
        ];

    private void AddFunctions(IWaverlessBuilder waverless)
    {
        static void Declare(FunctionBuilder f) =>
            f.OnMessage().Writes("k_{}").Sends("mail").Retry(Attempts);

        waverless
            .AddFunction("app/answer", AnswerAsync, f => Declare(f.Rpc().Post()))
            .AddFunction(
                "app/batched",
                AnswerAsync,
                f => Declare(f.Batch(32, TimeSpan.FromMilliseconds(100)))
            )
            .AddFunction("app/result", ResultAsync, f => Declare(f.Post()))
            .AddFunction(
                "app/mail",
                (string text) => _mails.AddOrUpdate(text, 1, (_, count) => count + 1),
                f => f.OnMessage()
            )
            .AddFunction(
                "app/caller",
                async (string text, FunctionContext context) =>
                {
                    await context.CallAsync(new("app", "answer"), Payload.FromText(text));
                    return FunctionResponse.Empty(503);
                },
                Declare
            )
            .AddFunction("app/relay", RelayAsync, Declare)
            .AddFunction(
                "app/immediate_relay",
                RelayAsync,
                f => Declare(f.Commit(CommitMode.Immediate))
            )
            .AddFunction("app/conflicting", ConflictOnceAsync, f => Declare(f.Reads("k_{}")))
            .AddFunction(
                "app/secret",
                () => FunctionResponse.Text("""{"pin":7}""", 404),
                f => f.OnMessage().Sensitive("pin")
            )
            .AddFunction(
                "app/unclear",
                () => FunctionResponse.Empty(409).WithHeader("waverless-commit", "yes")
            )
            .AddWorkflow(
                "app/flow",
                async (WorkflowContext flow, string text) =>
                {
                    try
                    {
                        await flow.Call("app/answer", Encoding.UTF8.GetBytes(text));
                        return "done";
                    }
                    catch (StepFailedException failure)
                    {
                        return failure.Message;
                    }
                }
            );
    }

    private static async Task<InvocationResult> RelayAsync(string text, FunctionContext context) =>
        await context.CallAsync(new("app", "answer"), Payload.FromText(text));

    private async Task ConflictOnceAsync(string text, FunctionContext context)
    {
        var runs = _runs.AddOrUpdate($"caller {text}", 1, (_, count) => count + 1);
        var before = await context.GetTextAsync("k_shared");
        await RelayAsync(text, context);
        if (runs == 1)
        {
            // Without the flow of this run, the write is that of other host code.
            Task writing;
            using (ExecutionContext.SuppressFlow())
            {
                writing = Task.Run(async () =>
                    await Host.Store("app").SetTextAsync("k_shared", text)
                );
            }

            await writing;
        }

        await context.SetTextAsync("k_shared", $"{before?.Length}");
    }

    private async Task<Answer> WorkAsync(FunctionContext context)
    {
        var text = await context.ReadTextAsync();
        _runs.AddOrUpdate(text, 1, (_, count) => count + 1);
        await context.SetTextAsync($"k_{text}", "written");
        await context.EnqueueTextAsync("mail", text);
        return new(int.Parse(text[..3], CultureInfo.InvariantCulture), bool.Parse(text[4..]));
    }

    private async Task<FunctionResponse> AnswerAsync(FunctionContext context)
    {
        var (status, commits) = await WorkAsync(context);
        var response = FunctionResponse.Text("page", status);
        return commits ? response.WithCommit() : response;
    }

    private async Task<IResult> ResultAsync(FunctionContext context)
    {
        var (status, commits) = await WorkAsync(context);
        var result = Results.Text("page", statusCode: status);
        return commits ? result.WithCommit() : result;
    }

    private async Task<HttpResponseMessage> PostAsync(
        string function,
        Answer answer,
        string header,
        string value
    )
    {
        using var client = new HttpClient { BaseAddress = new(_web.Urls.Single()) };
        client.DefaultRequestHeaders.Add(header, value);
        using var body = new StringContent($"{answer}");
        return await client.PostAsync($"/app/{function}", body);
    }

    /// <summary>Lets all retries pass, and returns the payloads of the dead letters.</summary>
    private async Task<HashSet<string>> SettleAsync()
    {
        try
        {
            await Host.AdvanceAsync(TimeSpan.FromSeconds(5));
        }
        catch (FailedEventsException)
        {
            // The dead letters are a part of the results.
        }

        var page = await Host.DeadLetters.ListAsync(new() { App = "app", Limit = 1_000 });
        return
        [
            .. page.Letters.Select(letter => Encoding.UTF8.GetString(letter.Record.Payload.Span)),
        ];
    }

    private async Task AssertEffectsAsync(Answer answer, bool commits) =>
        Assert.Equal(
            (answer, commits ? "written" : null, commits ? 1 : 0),
            (
                answer,
                await Host.Store("app").GetTextAsync($"k_{answer}"),
                _mails.GetValueOrDefault($"{answer}")
            )
        );

    private sealed record Answer(int Status, bool Commits)
    {
        public bool Fails => Status >= 400 && !Commits;

        public bool IsRetried => Fails && (Status is 429 or >= 500);

        public int Runs => IsRetried ? Attempts : 1;

        public override string ToString() => $"{Status}-{Commits}";
    }
}
