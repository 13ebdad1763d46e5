using System.Text;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Updates;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Splitting;

public sealed class RunInputTests
{
    private readonly ClusterSim _sim = new();
    private readonly MemoryObjectStore _bucket = new();
    private readonly TaskCompletionSource _release = new();
    private readonly List<(string Function, string Query, string Text)> _calls = [];
    private readonly string _text = WordCount.Text(lines: 30);

    public RunInputTests() => _sim.FindBucket = name => name == "lake" ? _bucket : null;

    private ClusterSimNode First => _sim.Nodes[1];

    [Fact]
    public void Each_function_gets_the_parameters_and_a_map_gets_its_source_and_offset()
    {
        Declare(new() { Size = 6, ContentType = "text/csv" }, shares: 1);
        _release.SetResult();
        _sim.Run(async () =>
        {
            await First.SetAsync("words", "in/a", "\uFEFFx\r\n1\r\n2");
            await First.SetAsync("words", "in/b", "y\n3");
            await First.SetAsync("words", "ink", "z\n4");
            await _bucket.WriteAsync("day/1", Parts.Compress("w\n5\n"u8.ToArray()), default);
            SplitInput[] inputs =
            [
                SplitInput.FromPrefix("in/"),
                SplitInput.FromStream(WordCount.StreamOf("v\n6\n"), "sent up"),
                SplitInput.FromBucket("lake", "day/") with
                {
                    ContentEncoding = "gzip",
                },
            ];

            await StartAsync(inputs, parameters: new() { ["min"] = "1&2" });

            Assert.Equal(SplitRunState.Succeeded, (await First.WaitAsync()).State);
            Assert.Equal(
                [
                    "run=a&min=1%262",
                    "run=a&source=day%2F1&offset=2&min=1%262 w\n5\n",
                    "run=a&source=in%2Fa&offset=3&min=1%262 x\n1\n",
                    "run=a&source=in%2Fa&offset=6&min=1%262 x\n2\n",
                    "run=a&source=in%2Fb&offset=2&min=1%262 y\n3\n",
                    "run=a&source=sent%20up&offset=2&min=1%262 v\n6\n",
                ],
                _calls
                    .Select(call =>
                        call.Function == "map" ? $"{call.Query} {call.Text}" : call.Query
                    )
                    .Order(StringComparer.Ordinal)
            );
        });
    }

    [Theory]
    [InlineData("key", false)]
    [InlineData("bucket", false)]
    [InlineData("gzip", true)]
    [InlineData("stream", true)]
    public void Only_uploaded_and_decoded_parts_are_stored_until_the_run_ends(
        string kind,
        bool isCopied
    )
    {
        Declare(new() { Size = 100 });
        _sim.Run(async () =>
        {
            await StartAsync([await StoreAsync(kind, _text)]);
            await _sim.UntilAsync(() => _calls.Count > 0);
            var keys = await First.IntermediateKeysAsync();
            _release.SetResult();

            Assert.Equal(
                isCopied,
                keys.Exists(key => key.EndsWith("/part", StringComparison.Ordinal))
            );
            var run = await First.WaitAsync();
            await First.AssertCountedAsync(run, _text);
            Assert.Equal(Encoding.UTF8.GetByteCount(_text), run.InputBytes);
            Assert.Empty(await First.IntermediateKeysAsync());
        });
    }

    [Fact]
    public void An_object_that_the_bucket_refuses_to_read_fails_the_run()
    {
        _sim.FindBucket = _ => new UnreadableBucket(_bucket);
        Declare(new() { Size = 100 });
        _sim.Run(async () =>
        {
            await StartAsync([await StoreAsync("bucket", _text)]);
            var run = await First.WaitAsync();

            Assert.Equal(SplitRunState.Failed, run.State);
            Assert.Contains("'object' cannot be read: Denied", run.Error, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData("key", "in")]
    [InlineData("bucket", "object")]
    public void A_source_that_changes_during_the_run_fails_the_run(string kind, string name)
    {
        Declare(new() { Size = 100 })
            .With("map", map => map with { Limits = map.Limits with { Concurrency = 1 } });
        _sim.Run(async () =>
        {
            await StartAsync([await StoreAsync(kind, _text)]);
            await _sim.UntilAsync(() => _calls.Count > 0);

            await StoreAsync(kind, "shorter\n");
            _release.SetResult();
            var run = await First.WaitAsync();

            Assert.Equal(SplitRunState.Failed, run.State);
            Assert.Contains(
                $"'{name}' was changed or deleted",
                run.Error,
                StringComparison.Ordinal
            );
            Assert.Empty(await First.IntermediateKeysAsync());
        });
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers | Faults.Store)]
    public void A_run_from_stored_inputs_continues_after_the_loss_of_all_workers()
    {
        WordCount.Declare(_sim.App("words"));
        var text = WordCount.Text(lines: 200);
        _sim.Run(async () =>
        {
            await StartAsync([await StoreAsync("key", text), await StoreAsync("gzip", text)]);
            while (!_sim.Attempts.Exists(attempt => attempt.Function == WordCount.Map))
            {
                await _sim.Loop.DelayAsync(TimeSpan.FromMilliseconds(1));
            }

            var before = await First.On(async () =>
                await First.Node.Splits.GetAsync(WordCount.Map, "a")
            );
            _sim.Crash(2);
            _sim.Crash(3);
            await _sim.BootAsync(2);
            await _sim.BootAsync(3);

            Assert.Equal(SplitRunState.Receiving, before!.State);
            await First.AssertCountedAsync(await First.WaitAsync(), text + text);
            Assert.Empty(await First.IntermediateKeysAsync());
        });
    }

    [Fact]
    public void A_run_reads_the_result_of_another_run_as_lines()
    {
        Declare(new() { Size = 100, ContentType = "text/csv" });
        _release.SetResult();
        _sim.Run(async () =>
        {
            await First.StartAsync(WordCount.StreamOf("word\ntea\nmilk\ntea\n"));
            await First.WaitAsync();
            _calls.Clear();

            await StartAsync([SplitInput.FromRun(WordCount.Map, "a")], "b");

            Assert.Equal(SplitRunState.Succeeded, (await First.WaitAsync("b")).State);
            var maps = _calls.FindAll(call => call.Function == "map");
            Assert.All(
                maps,
                call => Assert.Contains("&source=a&", call.Query, StringComparison.Ordinal)
            );
            Assert.Equal(maps.Count, maps.DistinctBy(call => call.Query).Count());
            Assert.Equal(
                ["milk\t1", "tea\t2", "word\t1"],
                maps.SelectMany(call => call.Text.TrimEnd().Split('\n'))
                    .Order(StringComparer.Ordinal)
            );
        });
    }

    [Fact]
    public void An_input_without_a_source_and_invalid_parameters_start_no_run()
    {
        WordCount.Declare(_sim.App("words"));
        var empty = SplitInput.FromStream(Stream.Null);
        _sim.Run(async () =>
        {
            await AssertRefusedAsync(SplitInput.FromKey("none"), "has no key 'none'");
            await AssertRefusedAsync(SplitInput.FromPrefix("none"), "begins with 'none'");
            await AssertRefusedAsync(SplitInput.FromBucket("lake", "none"), "begins with 'none'");
            await AssertRefusedAsync(SplitInput.FromBucket("sea", ""), "no bucket 'sea'");
            await AssertRefusedAsync(SplitInput.FromRun(WordCount.Map, "b"), "no run 'b'");
            await AssertRefusedAsync(empty, "parameter 'Source'", new() { ["Source"] = "a" });
            await AssertRefusedAsync(
                empty,
                "parameters exceed",
                new() { ["a"] = new('x', RunParameters.LengthMax) }
            );
            for (var number = 0; number <= PartWriter.SourcesMax; number++)
            {
                await _bucket.WriteAsync($"{number}", default, default);
            }

            await AssertRefusedAsync(SplitInput.FromBucket("lake", ""), "more than 100000 files");
            Assert.Null(
                await First.On(async () => await First.Node.Splits.GetAsync(WordCount.Map, "a"))
            );
        });

        async Task AssertRefusedAsync(
            SplitInput input,
            string reason,
            Dictionary<string, string>? parameters = null
        )
        {
            var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
                StartAsync([input], "a", parameters)
            );
            Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_stored_input_that_is_not_text_fails_its_run()
    {
        WordCount.Declare(_sim.App("words"));
        _sim.Run(async () =>
        {
            await First.SetAsync("words", "text_a", _text + "\0");

            var run = await First.WaitAsync();

            Assert.StartsWith(
                "The input 'text_a' has a NUL in line 31",
                run.Error,
                StringComparison.Ordinal
            );
            await _sim.DrainedAsync();
            Assert.Empty(await First.IntermediateKeysAsync());
        });
    }

    [FullRunFact]
    public void Beside_an_earlier_release_only_a_run_of_that_release_is_split()
    {
        _sim.Depots = true;
        _release.SetResult();
        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            await _sim.DeployAsync(First, WordCount.Declare(new("words"), before: RecordAsync));
            await RegisterAsync(formats: 3);

            var refused = await Assert.ThrowsAsync<InvocationRefusedException>(() =>
                First.StartAsync(Stream.Null)
            );
            await First.SetAsync("words", "text_a", _text);
            await First.SetAsync("words", "text_old", "\uFEFFas\r\nit was");
            await First.On(AddEarlierRunAsync);

            Assert.Equal(InvocationStatus.Unavailable, refused.Status);
            Assert.Equal(SplitRunState.Succeeded, (await First.WaitAsync("old")).State);
            Assert.Equal("\uFEFFas\r\nit was", _calls.Single(call => call.Function == "map").Text);

            await RegisterAsync(NodeFormats.Current);
            await First.AssertCountedAsync(await First.WaitAsync(), _text);
        });

        async Task RegisterAsync(int formats)
        {
            foreach (var id in (uint[])[2, 3])
            {
                var record = new NodeRecord { Node = id, FormatLevel = formats };
                await First.On(() =>
                    First.Node.Cluster!.Catalog!.Store.RegisterAsync(record, default)
                );
            }

            await _sim.Loop.DelayAsync(TimeSpan.FromSeconds(10));
        }

        async Task<bool> AddEarlierRunAsync()
        {
            var store = First.Node.StoredKeys("words");
            using var value = await store.OpenBlobReadAsync("text_old");
            var run = new RunRecord
            {
                Id = new("map", "old", "1-1"),
                Format = RunFormat.Values,
                Source = $"{value!.Number}/{value.Length}/100//",
                Steps = [new("map"), new("reduce", 5, "count_{}_{}")],
                StartedAt = store.Commits.Now,
            };
            var batch = new KvBatch().Set(SplitKeys.Record("map", "old"), run.Encode());
            return (await store.CommitAsync(batch)).IsCommitted;
        }
    }

    /// <summary>Declares functions that record their calls, and wait for the release.</summary>
    private TestApp Declare(FunctionSplit split, int shares = 5) =>
        WordCount
            .Declare(_sim.App("words"), shares: shares, before: RecordAsync)
            .With("map", map => map with { Split = split });

    private Task RecordAsync(ScriptCall call)
    {
        _calls.Add((call.Invocation.Function.Name, call.Invocation.HttpRequest!.Query, call.Text));
        return _release.Task;
    }

    private async Task<SplitInput> StoreAsync(string kind, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        switch (kind)
        {
            case "key":
                await First.On(async () =>
                {
                    var store = First.Node.StoredKeys("words");
                    await using var blob = await store.OpenBlobWriteAsync("in");
                    await blob.WriteAsync(bytes);
                    return await store.CommitAsync(
                        new KvBatch().SetBlob(await blob.CompleteAsync())
                    );
                });
                return SplitInput.FromKey("in");
            case "bucket":
                await _bucket.WriteAsync("object", bytes, default);
                return SplitInput.FromBucket("lake", "");
            case "gzip":
                await _bucket.WriteAsync("packed", Parts.Compress(bytes), default);
                return SplitInput.FromBucket("lake", "") with { ContentType = "application/gzip" };
            default:
                return SplitInput.FromStream(new MemoryStream(bytes));
        }
    }

    private Task<SplitRun> StartAsync(
        SplitInput[] inputs,
        string name = "a",
        Dictionary<string, string>? parameters = null
    ) =>
        First.On(async () =>
            await First.Node.Splits.StartAsync(WordCount.Map, inputs, name, parameters)
        );

    private sealed class UnreadableBucket(IObjectStore listed) : IObjectStore
    {
        public ValueTask WriteAsync(
            string name,
            ReadOnlyMemory<byte> content,
            CancellationToken ct
        ) => throw new NotSupportedException();

        public ValueTask<ObjectContent?> OpenReadAsync(
            string name,
            long offset,
            long count,
            CancellationToken ct
        ) => throw new StorageException(StorageError.Failed, "Denied.");

        public ValueTask DeleteAsync(string name, CancellationToken ct) =>
            throw new NotSupportedException();

        public IAsyncEnumerable<ObjectEntry> ListAsync(string prefix, CancellationToken ct) =>
            listed.ListAsync(prefix, ct);
    }
}
