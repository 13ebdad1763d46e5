using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Testing;

namespace Waverless.Scripts.Running;

public sealed class ScriptBatchTests
{
    private const string Source = """
        export async function work({ n, acts }, { store, call, send }) {
          for (const act of acts) {
            if (act == 0) throw new Error("declined");
            else if (act == 1) await send("mail", `${n} saw ${await call("peek", n)}`);
            else if (act == 2) await store.set("watched/1", n);
            else if (act == 3) return new Response(null, { status: n % 2 ? 404 : 503 });
            else await store.set("sum", ((await store.get("sum")) ?? 0) + n);
          }
        }
        export async function peek(_, { store }) {
          const calls = ((await store.get("calls")) ?? 0) + 1;
          await store.set("calls", calls);
          return `${await store.get("sum")} in call ${calls}`;
        }
        export const watch = (_, { send }) => send("mail", "changed");
        export const mail = () => {};
        """;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [FullRunFact]
    [ExpectsLog(Faults.Functions)]
    public async Task A_batch_leaves_the_keys_messages_and_dead_letters_of_single_runs()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            w => w.AddScripts(scripts => scripts.AddJavaScript()),
            Ct
        );

        Assert.Equal(await RunAsync(host, "single", 1), await RunAsync(host, "batch", 32));
    }

    [FullRunTheory]
    [InlineData(1)]
    [InlineData(32)]
    [ExpectsLog(Faults.Functions)]
    public async Task An_error_status_fails_its_event_unless_the_response_commits(int events)
    {
        const string Answer = """
            export async function work({ n, status, headers }, { store }) {
              await store.set(`k/${n}`, n);
              return new Response(null, { status, headers });
            }
            """;
        var manifest = $$$"""
            fns:
              work: {messages: , batch: {events: {{{events}}}, within: 100ms}, kvs: {"k/{}": [set]}}
            """;
        await using var host = await WaverlessTestHost.StartAsync(
            w => w.AddScripts(scripts => scripts.AddJavaScript()),
            Ct
        );
        await host.Apps.DeployAsync(
            "app",
            Script.JavaScript(Answer).WithManifest(manifest),
            ct: Ct
        );
        var commit = new Dictionary<string, string> { ["Waverless-Commit"] = "true" };
        var batch = new KvBatch()
            .EnqueueJson("work", new { n = 1, status = 200 })
            .EnqueueJson("work", new { n = 2, status = 404 })
            .EnqueueJson(
                "work",
                new
                {
                    n = 3,
                    status = 503,
                    headers = commit,
                }
            );

        await host.Store("app").CommitAsync(batch, Ct).EnsureCommittedAsync();

        var failed = await Assert.ThrowsAsync<FailedEventsException>(() =>
            host.AdvanceAsync(TimeSpan.FromSeconds(1), Ct)
        );
        Assert.Contains(
            "status 404",
            Assert.Single(failed.DeadLetters).Record.LastError,
            StringComparison.Ordinal
        );
        var keys = await host.Store("app").ScanAsync(KvRange.Prefix("k/"), Ct);
        Assert.Equal(["k/1", "k/3"], keys.Entries.Select(entry => $"{entry.Key}"));
    }

    private static async Task<List<string>> RunAsync(WaverlessTestHost host, string app, int events)
    {
        var manifest = $$$"""
            retry: {attempts: 1}
            fns:
              work:
                messages:
                limits: {concurrency: 1}
                batch: {events: {{{events}}}, within: 100ms}
                sends: [mail]
                kvs: {sum: [get, set], "watched/{}": [set]}
              peek: {rpc: , kvs: {sum: [get], calls: [get, set]}}
              watch: {condition: {kv_set: 0}, sends: [mail], kvs: {"watched/{}": [get]}}
              mail: {messages: }
            """;
        await host.Apps.DeployAsync(app, Script.JavaScript(Source).WithManifest(manifest), ct: Ct);
        var results = new List<string>();
        foreach (var seed in TestSeed.Range(DeepRun.Choose(6, 100)))
        {
            var (random, batch) = (new Random(seed), new KvBatch());
            for (var n = 1; n <= 5; n++)
            {
                batch.EnqueueJson(
                    "work",
                    new { n, acts = new[] { random.Next(8), random.Next(8) } }
                );
            }

            await host.Store(app).CommitAsync(batch, Ct).EnsureCommittedAsync();
            try
            {
                await host.AdvanceAsync(TimeSpan.FromSeconds(1), Ct);
            }
            catch (FailedEventsException)
            {
                // The dead letters are a part of the results.
            }

            var dead = await host.DeadLetters.ListAsync(new() { App = app, Limit = 1_000 }, Ct);
            var sum = await host.Store(app).GetTextAsync("sum", Ct);
            results.Add($"Seed {seed}: sum {sum}, {dead.Letters.Count} dead");
            results.AddRange(host.Messages.Select(one => one.Text).Order(StringComparer.Ordinal));
            host.ClearRecords();
        }

        Assert.Contains(results, text => text.Contains("saw", StringComparison.Ordinal));
        return results;
    }
}
