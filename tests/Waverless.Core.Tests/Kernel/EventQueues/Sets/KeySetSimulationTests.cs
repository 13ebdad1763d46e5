using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>Compares the runs for sets of keys with a model that checks each set after each commit.</summary>
[ExpectsLog(Faults.Functions | Faults.Store)]
public sealed class KeySetSimulationTests
{
    [FullRunFact]
    public void Each_completion_of_a_set_takes_effect_once_despite_crashes_and_failed_commits() =>
        SimSeeds.Run(quick: 6, full: 24, seed => new Story(seed).Run());

    [FullRunFact]
    public void A_write_and_a_conditional_deletion_of_one_key_survive_an_interrupted_update() =>
        new Story(917289321).Run();

    private sealed class Story(int seed)
    {
        private static readonly string[] Functions = ["pair", "fixed", "counted"];
        private static readonly string[] Names = ["a_#", "b_#", "n_#", "p_#_0", "p_#_1", "p_#_x"];

        private readonly Sim _sim = new(seed);
        private readonly Dictionary<string, (int Value, ulong Revision, long EndMs)> _keys = [];
        private readonly List<string> _expected = [];
        private SimNode _node = null!;

        private Random Random => _sim.Random;

        private long NowMs => _sim.Time.GetUtcNow().ToUnixTimeMilliseconds();

        public void Run()
        {
            _sim.Settings = new()
            {
                AttemptsMax = 50,
                Events = new() { LaneMemoryMax = seed % 2 == 0 ? 8 : 1_000 },

                // A small limit splits the update of a set into several commits.
                Kv = seed % 3 == 0 ? new() { BatchBytesMax = 6_000 } : new(),
            };
            _sim.App("app")
                .Function("pair", f => Counts(f.OnAllKeys("a_{}", "b_{}")), CountAsync)
                .Function("fixed", f => Counts(f.OnAllParts("p_{}_{}", 3)), CountAsync)
                .Function("counted", f => Counts(f.OnAllParts("p_{}_{}", "n_{}")), CountAsync);
            _sim.Run(async () =>
            {
                await BootAsync();
                for (var step = 0; step < 300; step++)
                {
                    await (
                        Random.Next(40) switch
                        {
                            0 => BootAsync(),
                            1 => SetPausedAsync(true),
                            2 or 3 => SetPausedAsync(false),
                            < 9 => _sim.DelayAsync(Random.Next(60)),
                            _ => WriteAsync(),
                        }
                    );
                }

                await CheckAsync();
            });
        }

        private static void Counts(Runtime.Managed.FunctionBuilder function) =>
            function.Commit(CommitMode.Atomic).Reads("ran_{*}").Writes("ran_{*}");

        private static bool IsTracking(Commit commit) =>
            commit.MutationCount > 0
            && commit.Read() is var reader
            && reader.TryRead(out var first)
            && first.Function.SequenceEqual(Encoding.UTF8.GetBytes(KeySet.Lane));

        private async Task CountAsync(ScriptCall call)
        {
            var (name, revision) = (
                call.Invocation.Function.Name,
                call.Invocation.Event!.KeyRevision
            );
            var key = $"ran_{name}_{call.Text[2]}_{revision}";
            await call.SetAsync(key, await call.GetAsync(key) + "x");
            if (Random.Next(10) == 0)
            {
                throw new InvalidOperationException("This attempt is meant to fail.");
            }
        }

        private async Task SetPausedAsync(bool isPaused) =>
            await (
                isPaused
                    ? _node.Node.Triggers.PauseAsync(default)
                    : _node.Node.Triggers.ResumeAsync(default)
            );

        private async Task BootAsync()
        {
            _node?.Crash();
            _node = await _sim.BootAsync();
            var unknown = new CommitResult(CommitStatus.Unknown, default, Reason: "No response.");
            _node.Engine.Fault = (_, commit) =>
                IsTracking(commit) && Random.Next(15) == 0 ? unknown : null;
            _node.Engine.Answer = (_, commit, result) =>
                IsTracking(commit) && Random.Next(15) == 0 ? unknown : result;
        }

        private async Task WriteAsync()
        {
            var (batch, before, written) = (new KvBatch(), Complete(), new List<string>());
            var old = new Dictionary<string, (int, ulong Revision, long EndMs)>(_keys);
            for (var left = Random.Next(1, 5); left > 0; left--)
            {
                var key = Names[Random.Next(Names.Length)]
                    .Replace('#', (char)('0' + Random.Next(2)));
                var (value, kind, lifetime) = (Random.Next(4), Random.Next(10), Random.Next(1, 80));
                var bytes = Encoding.UTF8.GetBytes(value.ToString(CultureInfo.InvariantCulture));
                if (kind < 7)
                {
                    _ =
                        kind == 0
                            ? batch.Set(key, bytes, TimeSpan.FromMilliseconds(lifetime))
                            : batch.Set(key, bytes);
                    _keys[key] = (value, 0, kind == 0 ? NowMs + lifetime : long.MaxValue);
                    written.Add(key);
                }
                else if (kind == 7 || !old.TryGetValue(key, out var known))
                {
                    batch.Delete(key);
                    _keys.Remove(key);
                }
                else
                {
                    batch.DeleteIfRevision(key, known.Revision + (ulong)(value % 3) - 1);
                    if (value == 1 && known.EndMs > NowMs)
                    {
                        _keys.Remove(key);
                    }
                }
            }

            batch.FairnessKey = seed % 4 < 2 ? null : $"tenant{Random.Next(3)}";
            var result = await _node.Store("app").CommitAsync(batch);
            Assert.True(result.IsCommitted, result.Reason);
            foreach (var key in written.Where(_keys.ContainsKey))
            {
                _keys[key] = _keys[key] with { Revision = result.Revision.Number };
            }

            _expected.AddRange(
                Complete().Except(before).Select(set => $"ran_{set}_{result.Revision.Number}=x")
            );
        }

        private bool Has(string key) =>
            _keys.TryGetValue(key, out var known) && known.EndMs > NowMs;

        private List<string> Complete() =>
            [
                .. from id in "01"
                let parts = "01x".Count(part => Has($"p_{id}_{part}"))
                from function in Functions
                where
                    function switch
                    {
                        "pair" => Has($"a_{id}") && Has($"b_{id}"),
                        "fixed" => parts == 3,
                        _ => Has($"n_{id}") && parts >= _keys[$"n_{id}"].Value,
                    }
                select $"{function}_{id}",
            ];

        private async Task CheckAsync()
        {
            await SetPausedAsync(false);
            foreach (var key in _keys.Keys)
            {
                await _node.Store("app").CommitAsync(new KvBatch().Delete(key));
            }

            await _sim.DelayAsync(2_000);
            await _node.DrainedAsync("app");
            var id = new PartitionId("app", 0);
            var data = await _node.Engine.ScanAsync(id, KvRange.Prefix(""), default, default);
            Assert.Equal(
                _expected.Order(StringComparer.Ordinal),
                data.Entries.Select(entry =>
                        $"{entry.Key}={Encoding.UTF8.GetString(entry.Value.Span)}"
                    )
                    .Order(StringComparer.Ordinal)
            );
            Assert.Empty(
                (
                    await _node.Engine.ScanAsync(
                        id,
                        KvRange.Prefix("workflow-set/"),
                        ReadOptions.System,
                        default
                    )
                ).Entries
            );
        }
    }
}
