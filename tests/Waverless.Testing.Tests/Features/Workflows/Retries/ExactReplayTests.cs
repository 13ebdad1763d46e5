using System.Text.Json.Serialization;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows.Retries;

/// <summary>A replay holds its run unless it passes the recorded values.</summary>
[ExpectsLog(LogId.WorkflowStuck)]
public sealed class ExactReplayTests
{
    private const string Id = "one";

    public static TheoryData<string, bool> Changes =>
        new()
        {
            { "none", false },
            { "added defaults", false },
            { "added number", true },
            { "added zero in place of its default", true },
            { "added item member", true },
            { "added entry", true },
            { "removed member", true },
            { "other value", true },
        };

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Only_added_members_at_their_defaults_are_no_difference(
        string change,
        bool holds
    )
    {
        foreach (var way in new[] { "call", "large call", "detached" })
        {
            var text = new string('x', way == "large call" ? 5_000 : 1);
            Dictionary<string, int> counts = new() { ["tea"] = 1 };
            var before = new Order(text, [new(1), new(2)], counts);
            var added = new LaterOrder(text, [new(1), new(2)], counts);
            object after = change switch
            {
                "none" => before,
                "added defaults" => added,
                "added number" => added with { Discount = 3 },
                "added zero in place of its default" => added with { Priority = 0 },
                "added item member" => added with { Lines = [new(1), new(2, "gift")] },
                "added entry" => before with { Counts = new(counts) { ["milk"] = 0 } },
                "removed member" => new { before.Text, before.Lines },
                _ => added with { Text = "y" },
            };

            var state = await ReplayAsync(
                flow => Send(flow, way, before),
                flow => Send(flow, way, after)
            );

            Assert.Equal((way, holds), (way, state == WorkflowState.NeedsAttention));
        }
    }

    [Theory]
    [InlineData(0, WorkflowState.Succeeded)]
    [InlineData(1, WorkflowState.NeedsAttention)]
    public async Task An_input_with_too_many_members_tolerates_no_added_one(
        int excess,
        WorkflowState expected
    )
    {
        // The order itself has three members.
        var counts = Enumerable.Range(0, 128 - 3 + excess).ToDictionary(key => $"{key}");

        var state = await ReplayAsync(
            flow => Send(flow, "detached", new Order("", [], counts)),
            flow => Send(flow, "detached", new LaterOrder("", [], counts))
        );

        Assert.Equal(expected, state);
    }

    [Theory]
    [InlineData("renamed", WorkflowState.Succeeded)]
    [InlineData("renamed with another value", WorkflowState.NeedsAttention)]
    [InlineData("set", WorkflowState.Succeeded)]
    [InlineData("list", WorkflowState.NeedsAttention)]
    public async Task A_former_name_and_the_order_of_a_set_are_no_difference(
        string change,
        WorkflowState expected
    )
    {
        int[] items = [2, 1];
        (object Before, object After) inputs = change switch
        {
            "renamed" => (new Line(1), new RenamedLine(1)),
            "renamed with another value" => (new Line(1), new RenamedLine(2)),
            "set" => (items, new SortedSet<int>(items)),
            _ => ((object)items, (object)items.Order().ToList()),
        };

        var state = await ReplayAsync(
            flow => Send(flow, "call", inputs.Before),
            flow => Send(flow, "call", inputs.After)
        );

        Assert.Equal(expected, state);
    }

    [Fact]
    public Task A_replay_continues_only_with_the_same_calls_and_ids()
    {
        // Each word is a call with that input, or an id.
        var programs = Gen.OneOf("tea", "milk", "", "id").Array[0, 3];
        return Gen.Select(programs, programs, Gen.Bool)
            .Seeded()
            .SampleAsync(
                async (before, other, isKept) =>
                {
                    var after = isKept ? before : other;

                    var state = await ReplayAsync(
                        flow => RunAsync(flow, before),
                        flow => RunAsync(flow, after)
                    );

                    Assert.Equal(
                        before.SequenceEqual(after)
                            ? WorkflowState.Succeeded
                            : WorkflowState.NeedsAttention,
                        state
                    );
                },
                iter: DeepRun.Choose(16, 1_000),
                threads: 1
            );

        static async Task RunAsync(WorkflowContext flow, string[] words)
        {
            foreach (var word in words)
            {
                await (
                    word == "id"
                        ? Task.FromResult(flow.NewGuid())
                        : (Task)
                            flow.Call("take", System.Text.Encoding.UTF8.GetBytes(word).AsMemory())
                );
            }
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_further_id_before_a_compensation_holds_the_run(int ids)
    {
        var state = await ReplayAsync(
            flow => CreateAsync(flow, 1),
            flow => CreateAsync(flow, 2 * ids)
        );

        Assert.Equal(WorkflowState.NeedsAttention, state);

        static Task CreateAsync(WorkflowContext flow, int count)
        {
            for (var i = 0; i < count; i++)
            {
                flow.NewGuid();
            }

            flow.OnFailure(() => Task.CompletedTask);
            return flow.Step("pay", () => Task.CompletedTask);
        }
    }

    private static Task Send(WorkflowContext flow, string way, object input) =>
        (way, input) switch
        {
            ("detached", Order order) => Task.FromResult(flow.StartDetached("other", order)),
            ("detached", LaterOrder order) => Task.FromResult(flow.StartDetached("other", order)),
            ("detached", _) => Task.FromResult(flow.StartDetached("other", input)),
            _ => flow.Call("take", input),
        };

    private static async Task<WorkflowState> ReplayAsync(
        Func<WorkflowContext, Task> before,
        Func<WorkflowContext, Task> after
    )
    {
        var code = before;
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                await code(context);
                await context.WaitForEvent("go");
                return "";
            },
            waverless =>
                waverless
                    .AddFunction("app/take", () => { }, f => f.OnMessage())
                    .AddWorkflow<System.Text.Json.JsonElement>(
                        "app/other",
                        (_, _) => Task.CompletedTask
                    )
        );
        await flow.BeginAsync(id: Id);
        code = after;
        await flow.RaiseAsync(Id, "go");
        return (await flow.FindAsync(Id)).State;
    }

    private sealed record Line(int Item);

    [FormerMember("Item", nameof(Article))]
    private sealed record RenamedLine(int Article);

    private sealed record Order(string Text, Line[] Lines, Dictionary<string, int> Counts);

    private sealed record LaterLine(int Item, string? Note = null);

    private sealed record LaterOrder(
        string Text,
        LaterLine[] Lines,
        Dictionary<string, int> Counts,
        int Priority = 5
    )
    {
        [JsonPropertyOrder(-2)]
        public int Discount { get; init; }

        [JsonPropertyOrder(-1)]
        public string[] Tags { get; init; } = [];
    }
}
