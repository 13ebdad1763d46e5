using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Extending;

/// <summary>Includes the code of docs/guides/context.md.</summary>
public sealed class WorkHeaderTests
{
    private readonly ConcurrentQueue<string> _seen = new();

    [Fact]
    public async Task A_receiver_has_the_headers_of_the_hook_and_of_the_options()
    {
        await using var node = await WebNode.StartAsync(waverless =>
        {
            waverless.UseWorkHeaders((services, headers) => headers.TryAdd("region", "north"));
            waverless.AddFunction(
                "a/log",
                (FunctionContext c) => _seen.Enqueue(c.Headers["REGION"] + c.Headers["source"]),
                f => f.OnMessage()
            );
        });
        var store = node.Services.GetRequiredKeyedService<IKvStore>("a");

        var headers = new Dictionary<string, string> { ["source"] = "import" };
        var options = new MessageOptions { Headers = headers };
        var result = await store.EnqueueTextAsync("log", "text", options);

        Assert.True(result.IsCommitted);

        await Eventually.HoldsAsync(() => _seen.Contains("northimport"));
    }

    [Fact]
    public async Task The_check_of_a_write_runs_no_hook()
    {
        await using var node = await WebNode.StartAsync(w =>
        {
            w.Services.AddSingleton<IPlugin>(new RecordingCheck(_seen));
            w.UseWorkHeaders((_, _) => _seen.Enqueue("hook"));
            w.AddFunction(
                "a/write",
                async (FunctionContext c) =>
                {
                    _seen.Enqueue("write");
                    await c.SetTextAsync("k", "");
                },
                f => f.OnMessage().Writes("k")
            );
        });

        await node.Services.GetRequiredKeyedService<IKvStore>("a").EnqueueTextAsync("write", "");

        await Eventually.HoldsAsync(() => _seen.Contains("check"));
        Assert.Equal(["write", "check"], _seen.SkipWhile(one => one != "write").Take(2));
    }

    [Fact]
    public async Task Each_event_of_a_batch_passes_on_its_own_headers()
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                    "a/batch",
                    (FunctionContext c) =>
                        c.ForEachAsync(async one =>
                        {
                            await c.SetTextAsync($"k_{one.Headers["h"]}", "");
                            await c.EnqueueTextAsync("log", $"m_{c.Headers["h"]}");
                            await c
                                .Services.GetRequiredKeyedService<IKvStore>("a")
                                .EnqueueTextAsync("log", $"s_{one.Headers["h"]}");
                        }),
                    f =>
                        f.OnMessage().Batch(2, TimeSpan.FromSeconds(10)).Writes("k_{}").Sends("log")
                )
                .AddFunction(
                    "a/log",
                    (string text, FunctionContext c) => _seen.Enqueue(text + c.Headers["h"]),
                    f => f.OnMessage()
                )
                .AddFunction(
                    "a/key",
                    (FunctionContext c) => _seen.Enqueue($"{c.Events[0].Key}{c.Headers["h"]}"),
                    f => f.OnSet("k_{}")
                )
        );

        await node
            .Services.GetRequiredKeyedService<IKvStore>("a")
            .CommitAsync(
                new KvBatch()
                    .Enqueue("batch", [], With("h", "1"))
                    .Enqueue("batch", [], With("h", "2"))
            );

        await Eventually.HoldsAsync(() => _seen.Count == 6);
        Assert.Equal(["k_11", "k_22", "m_11", "m_22", "s_11", "s_22"], _seen.Order());
    }

    [Fact]
    public async Task Invalid_headers_and_headers_above_the_limits_are_refused()
    {
        var most = new string('x', Baggage.HeaderBytesMax - 1);
        Assert.Throws<ArgumentException>(() => With("a b", ""));
        Assert.Throws<ArgumentException>(() => With("h", "\ud800"));
        Assert.Throws<ArgumentException>(() => With("h", most + "x"));
        Assert.Throws<ArgumentException>(() =>
            new MessageOptions
            {
                Headers = Enumerable
                    .Range(0, Baggage.HeadersMax + 1)
                    .ToDictionary(n => $"{n}", _ => ""),
            }
        );
        await using var node = await WebNode.StartAsync(w =>
            w.UseWorkHeaders((_, headers) => headers["h"] = "")
                .AddFunction("a/log", () => { }, f => f.OnMessage())
        );
        var store = node.Services.GetRequiredKeyedService<IKvStore>("a");

        Assert.True((await store.EnqueueTextAsync("log", "", With("H", most))).IsCommitted);
        var refusal = await Assert.ThrowsAsync<KvWriteException>(async () =>
            await store.EnqueueTextAsync("log", "", With("g", most))
        );
        Assert.Equal(CommitRejection.TooLarge, refusal.Result.Rejection);
    }

    [Fact]
    public async Task An_app_does_not_show_the_sensitive_key_of_another_app()
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction(
                    "a/send",
                    (string mail, FunctionContext c) => c.EnqueueTextAsync("b/log", ""),
                    f => f.Get().PartitionBy("mail").Sensitive("mail").Sends("b/log")
                )
                .AddFunction("b/log", () => { }, f => f.OnMessage())
        );
        await node.Services.GetRequiredService<Node>().Triggers.PauseAsync();
        await node.Client.GetStringAsync("/a/send?mail=secret");

        var shown = "";
        await Eventually.HoldsAsync(async () =>
            (
                shown = await node.Client.GetStringAsync(
                    "/_waverless/api/v1/flow/waiting?function=b/log"
                )
            ).Contains("message")
        );

        Assert.DoesNotContain("secret", shown);
    }

    private static MessageOptions With(string name, string value) =>
        new() { Headers = new Dictionary<string, string> { [name] = value } };

    private sealed class RecordingCheck(ConcurrentQueue<string> seen) : IBatchCheck
    {
        public bool ReadsData => true;

        public bool IsNeeded(string app, KvBatch batch, Invocation? call) => call is not null;

        public ValueTask<string?> FindErrorAsync(
            KvBatch batch,
            BatchWriter writer,
            CancellationToken ct
        )
        {
            seen.Enqueue("check");
            return default;
        }
    }
}
