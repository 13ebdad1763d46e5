using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Splitting;

/// <summary>An app that counts words with a function that splits and one that gathers.</summary>
internal static class WordCount
{
    public const string Map = "words/map";

    public static TestApp Declare(
        TestApp app,
        int partitions = 8,
        int shares = 5,
        Func<ScriptCall, Task>? before = null
    )
    {
        app.Answers("map", f => f.OnMessage(), call => AnswerAsync(call, before, ToPairs));
        app.Answers("reduce", f => f.OnMessage(), call => AnswerAsync(call, before, AddUp));
        app.With(
            "map",
            map =>
                map with
                {
                    Split = new() { Size = 100, Key = KeyPattern.Parse("text_{}") },
                }
        );
        app.With(
            "reduce",
            reduce =>
                reduce with
                {
                    Gather = new("map")
                    {
                        Shares = shares,
                        Output = KeyPattern.Parse("count_{}_{}"),
                    },
                }
        );
        app.Partitions = partitions;
        return app;
    }

    public static string Text(int lines, int seed = 1)
    {
        var random = new Random(seed);
        var text = new StringBuilder();
        for (var line = 0; line < lines; line++)
        {
            text.AppendJoin(
                    ' ',
                    Enumerable.Range(0, random.Next(1, 9)).Select(_ => $"wört{random.Next(40)}")
                )
                .Append('\n');
        }

        return text.ToString();
    }

    public static Stream StreamOf(string text) => new MemoryStream(Encoding.UTF8.GetBytes(text));

    public static string AddUp(string pairs) =>
        string.Concat(
            from line in pairs.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            let fields = line.Split('\t')
            group int.Parse(fields[1], CultureInfo.InvariantCulture) by fields[0] into counts
            select $"{counts.Key}\t{counts.Sum()}\n"
        );

    public static Task<SplitRun> StartAsync(
        this ClusterSimNode node,
        Stream input,
        string name = "a"
    ) => node.On(async () => await node.Node.Splits.StartAsync(Map, input, name));

    public static Task<SplitRun> WaitAsync(this ClusterSimNode node, string name = "a") =>
        node.On(async () => await node.Node.Splits.WaitAsync(Map, name));

    /// <summary>Compares the outputs with a count that does not use the app's functions.</summary>
    public static async Task AssertCountedAsync(this ClusterSimNode node, SplitRun run, string text)
    {
        Assert.True(run.State == SplitRunState.Succeeded, $"{run.State}: {run.Error}");
        var found = new List<string>();
        foreach (var key in run.Outputs)
        {
            var lines = (await node.GetAsync("words", key))!.Split(
                '\n',
                StringSplitOptions.RemoveEmptyEntries
            );
            Assert.All(lines, line => Assert.Equal(key, run.OutputOf(line.Split('\t')[0])));
            found.AddRange(lines);
        }

        var expected = WordsOf(text)
            .CountBy(word => word)
            .Select(count => $"{count.Key}\t{count.Value}");
        Assert.Equal(expected.Order(StringComparer.Ordinal), found.Order(StringComparer.Ordinal));
    }

    /// <summary>Returns the parts, shares, markers and leases in all partitions.</summary>
    public static Task<List<string>> IntermediateKeysAsync(this ClusterSimNode node) =>
        node.On(async () =>
        {
            var store = node.Node.StoredKeys("words");
            var layout = (await store.GetLayoutsAsync(default)).Stored;
            var keys = new List<string>();
            for (var number = 0; number < layout.Count; number++)
            {
                var page = await store
                    .Open(layout, number, default)
                    .ScanAsync(KvRange.Prefix("~split"));
                keys.AddRange(page.Entries.Select(entry => entry.Key.ToString()));
            }

            return keys.FindAll(key => !key.StartsWith("~split-run/", StringComparison.Ordinal));
        });

    private static string[] WordsOf(string text) =>
        text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private static string ToPairs(string text) =>
        string.Concat(WordsOf(text).Select(word => $"{word}\t1\n"));

    private static async ValueTask<InvocationResult> AnswerAsync(
        ScriptCall call,
        Func<ScriptCall, Task>? before,
        Func<string, string> compute
    )
    {
        await (before?.Invoke(call) ?? Task.CompletedTask);
        return InvocationResult.Completed(Encoding.UTF8.GetBytes(compute(call.Text)));
    }
}
