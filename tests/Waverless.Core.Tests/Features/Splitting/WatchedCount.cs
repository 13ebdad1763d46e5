using System.Text;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Splitting;

/// <summary>A word count whose map sends a message, and can return other lines each time.</summary>
internal sealed class WatchedCount
{
    private const int Marks = 20;

    private readonly HashSet<(string Part, string Attempt)> _notes = [];

    /// <summary>Whether each run of the map adds its own number to several keys.</summary>
    public bool IsRandom { get; init; }

    public bool IsDurable { get; init; }

    /// <summary>Whether a further function gathers between the map and the last function.</summary>
    public bool HasChain { get; init; }

    /// <summary>Runs before the code of each function of the chain.</summary>
    public Func<ScriptCall, Task> Before { get; set; } = _ => Task.CompletedTask;

    public int Maps { get; private set; }

    public TestApp Declare(TestApp app, int partitions = 8, int shares = 5)
    {
        app.Function(
            "note",
            f => f.OnMessage(),
            call =>
            {
                var fields = call.Text.Split(':', 2);
                _notes.Add((fields[1], fields[0]));
                return Task.CompletedTask;
            }
        );
        WordCount.Declare(app, partitions, shares, call => Before(call));
        var count = app.Scripts["map"];
        app.Scripts["map"] = call => MapAsync(call, count);
        app.With(
            "map",
            map =>
                map with
                {
                    Sends = [new("words", "note")],
                    Split = map.Split! with { DurableOutput = IsDurable },
                }
        );
        if (HasChain)
        {
            app.Answers("middle", f => f.OnMessage(), app.Scripts["reduce"])
                .With("middle", middle => middle with { Gather = new("map") { Shares = 3 } })
                .With(
                    "reduce",
                    last => last with { Gather = last.Gather! with { From = "middle" } }
                );
        }

        return app;
    }

    /// <summary>Checks the counts, and that all shares have read the same response for each part.</summary>
    public async Task AssertExactAsync(ClusterSimNode node, SplitRun run, string text)
    {
        if (!IsRandom)
        {
            await node.AssertCountedAsync(run, text);
            return;
        }

        Assert.True(run.State == SplitRunState.Succeeded, $"{run.State}: {run.Error}");
        var lines = new List<string>();
        foreach (var key in run.Outputs)
        {
            lines.AddRange((await node.GetAsync("words", key))!.Split('\n')[..^1]);
        }

        var found = lines.ToLookup(line => line.StartsWith("mark", StringComparison.Ordinal));
        Assert.Equal(Marks, found[true].Count());
        Assert.Single(found[true].DistinctBy(line => line.Split('\t')[1]));
        Assert.Equal(
            text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
                .CountBy(word => word)
                .Select(word => $"{word.Key}\t{word.Value}")
                .Order(StringComparer.Ordinal),
            found[false].Order(StringComparer.Ordinal)
        );
    }

    /// <summary>Checks that exactly one attempt for each part has sent its message.</summary>
    public async Task AssertEffectsOnceAsync(ClusterSim sim, int parts)
    {
        await DrainedAsync(sim);
        Assert.Equal(parts, _notes.DistinctBy(note => note.Part).Count());
        Assert.Equal(parts, _notes.Count);
    }

    /// <summary>Forgets the messages of a run that has failed, none of which may be a repetition.</summary>
    public async Task ForgetAsync(ClusterSim sim, string name)
    {
        await DrainedAsync(sim);
        Assert.Distinct(_notes.Select(note => note.Part));
        _notes.RemoveWhere(note => note.Part.StartsWith(name + ' ', StringComparison.Ordinal));
    }

    private static Task DrainedAsync(ClusterSim sim) =>
        sim.UntilAsync(() => sim.Nodes.Values.All(one => one.Node.Backlog.Of("words") == 0));

    private async ValueTask<InvocationResult> MapAsync(ScriptCall call, Script count)
    {
        var attempt = ++Maps;
        var note = Encoding.UTF8.GetBytes($"{attempt}:{call.Invocation.FairnessKey} {call.Text}");
        await call.CommitAsync(new KvBatch().Enqueue("note", note));
        var marks = Enumerable
            .Range(0, IsRandom ? Marks : 0)
            .Select(mark => $"mark{mark}\t{attempt}\n");
        var lines = (await count(call)).Text + string.Concat(marks);
        return InvocationResult.Completed(Encoding.UTF8.GetBytes(lines));
    }
}
