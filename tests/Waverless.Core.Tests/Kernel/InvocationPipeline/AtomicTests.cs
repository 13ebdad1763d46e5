using System.Buffers;
using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Invocations;

/// <summary>Each invocation of a function with <c>commit: atomic</c> is a transaction.</summary>
public sealed class AtomicTests
{
    private readonly Sim _sim = new();

    [Fact]
    public void Uncommitted_writes_are_visible_only_to_reads_and_scans_of_the_same_invocation()
    {
        var node = default(SimNode);
        _sim.App("app")
            .Function(
                "write",
                f => f.Post().Reads("k_{}").Writes("k_{}").Deletes("k_{}"),
                async call =>
                {
                    await call.SetAsync("k_b", "new");
                    await call.SetAsync("k_d", "new");
                    await call.DeleteAsync("k_a");
                    Assert.Equal("new", await call.GetAsync("k_b"));
                    Assert.Null(await call.GetAsync("k_a"));
                    Assert.Equal(["k_b", "k_c", "k_d"], await call.ScanAsync("k_"));
                    Assert.Equal("old", await node!.Store("app").GetTextAsync("k_a"));
                    Assert.Null(await node.Store("app").GetTextAsync("k_d"));
                }
            );

        _sim.Run(async () =>
        {
            node = await _sim.BootAsync();
            await node.Store("app")
                .CommitAsync(new KvBatch().Set("k_a", "old"u8).Set("k_c", "old"u8));
            var before = node.Engine.Commits;
            var result = await node.CallAsync("app/write");

            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(before + 1, node.Engine.Commits);
            Assert.Null(await node.Store("app").GetTextAsync("k_a"));
            Assert.Equal("new", await node.Store("app").GetTextAsync("k_d"));
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(100)]
    public void A_reverse_scan_includes_uncommitted_writes_in_key_order(int limit)
    {
        var seen = new List<string>();
        _sim.App("app")
            .Function(
                "write",
                f => f.Post().Reads("k_{}").Writes("k_{}").Deletes("k_{}"),
                async call =>
                {
                    await call.SetAsync("k_b", "new");
                    await call.SetAsync("k_f", "new");
                    await call.DeleteAsync("k_c");
                    KvRange? range = KvRange.Prefix("k_", limit) with { Reverse = true };
                    while (range is { } rest)
                    {
                        var page = await call.Host.ScanAsync(rest, call.Cancellation);
                        seen.AddRange(page.Entries.Select(entry => entry.Key.ToString()));
                        range = page.Next is { } next ? rest.ContinueAt(next) : null;
                    }
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var old = new KvBatch();
            foreach (var key in new[] { "k_a", "k_c", "k_d", "k_e" })
            {
                old.Set(key, "old"u8);
            }

            await node.Store("app").CommitAsync(old);
            var result = await node.CallAsync("app/write");

            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(["k_f", "k_e", "k_d", "k_b", "k_a"], seen);
        });
    }

    [Fact]
    public void A_function_that_fails_has_written_nothing()
    {
        _sim.App("app")
            .Function(
                "write",
                f => f.Post().Writes("k_{}"),
                async call =>
                {
                    await call.SetAsync("k_a", "x");
                    throw new IOException("after all");
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var result = await node.CallAsync("app/write");

            Assert.Equal(InvocationStatus.Failed, result.Status);
            Assert.Equal(0, node.Engine.Commits);
        });
    }

    [Fact]
    public void An_oversized_write_throws_immediately_and_the_other_writes_are_committed()
    {
        var refused = new List<InvocationStatus>();
        var limits = SimHost.StorageLimits.Kv;
        _sim.App("app")
            .Function(
                "write",
                f => f.Post().Writes("k_{*}"),
                async call =>
                {
                    await call.SetAsync("k_a", "x");
                    var large = new byte[limits.ValueBytesMax];
                    var many = new KvBatch();
                    for (var i = 0; i <= limits.BatchBytesMax / limits.ValueBytesMax; i++)
                    {
                        many.Set($"k_many{i}", large);
                    }

                    KvBatch[] batches =
                    [
                        new KvBatch().Set("k_" + new string('k', limits.KeyBytesMax), "x"u8),
                        new KvBatch().Set("k_b", [.. large, 1]),
                        many,
                    ];
                    foreach (var batch in batches)
                    {
                        var refusal = await Assert.ThrowsAsync<InvocationRefusedException>(
                            async () =>
                                await call.CommitAsync(batch)
                        );
                        refused.Add(refusal.Status);
                    }
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            var result = await node.CallAsync("app/write");

            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(Enumerable.Repeat(InvocationStatus.TooLarge, 3), refused);
            Assert.Equal("x", await node.Store("app").GetTextAsync("k_a"));
        });
    }

    [Fact]
    public void Writes_and_the_completion_of_the_event_are_one_commit()
    {
        _sim.App("app")
            .Function(
                "on",
                f => f.OnSet("in_{}").Writes("out_{}"),
                call => call.SetAsync("out_1", "x")
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("in_1", "x");
            await node.DrainedAsync("app");

            Assert.Equal(2, node.Engine.Commits);
            Assert.Equal(0, await node.StoredEventsAsync("app"));
        });
    }

    [Theory]
    [InlineData(CommitMode.Atomic, false)]
    [InlineData(CommitMode.Atomic, true)]
    [InlineData(CommitMode.Immediate, true)]
    public void Deleting_the_triggering_key_does_not_remove_a_newer_value(
        CommitMode mode,
        bool reads
    )
    {
        var seen = new List<string?>();
        _sim.App("app")
            .Function(
                "on",
                f => f.OnSet("in").Reads("in").Deletes("in").Commit(mode),
                async call =>
                {
                    seen.Add(reads ? await call.GetAsync("in") : "unread");
                    await _sim.DelayAsync(100);
                    await call.DeleteAsync("in");
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("in", "first");
            await _sim.DelayAsync(50);
            await node.Store("app").SetTextAsync("in", "second");
            await _sim.DelayAsync(100);
            Assert.Equal("second", await node.Store("app").GetTextAsync("in"));
            await node.DrainedAsync("app");

            // If the key was read, the change causes a conflict, and the function runs again with
            // the new value.
            var isRerun = mode == CommitMode.Atomic && reads;
            string?[] expected =
                !reads ? ["unread", "unread"]
                : isRerun ? ["first", "second", null]
                : ["first", "second"];
            Assert.Equal(expected, seen);
            Assert.Null(await node.Store("app").GetTextAsync("in"));
        });
    }

    [Theory]
    [InlineData(CommitMode.Atomic)]
    [InlineData(CommitMode.Immediate)]
    public void A_function_can_delete_its_own_write_to_the_triggering_key(CommitMode mode)
    {
        _sim.App("app")
            .Function(
                "on",
                f => f.OnNew("in").Writes("in").Deletes("in").Commit(mode),
                async call =>
                {
                    await call.SetAsync("in", "mine");
                    await call.DeleteAsync("in");
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("in", "first");
            await node.DrainedAsync("app");

            Assert.Null(await node.Store("app").GetTextAsync("in"));
        });
    }

    [Fact]
    public void The_triggering_key_can_be_read_without_a_declaration()
    {
        var value = default(string);
        _sim.App("app")
            .Function(
                "on",
                f => f.OnSet("in_{}"),
                async call => value = await call.GetAsync("in_1")
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.Store("app").SetTextAsync("in_1", "x");
            await node.DrainedAsync("app");

            Assert.Equal("x", value);
        });
    }

    [Fact]
    public void An_undeclared_key_operation_is_denied_with_a_description()
    {
        var app = _sim.App("app");
        foreach (var what in new[] { "get", "set", "delete", "scan", "lock", "other" })
        {
            app.Function(
                what,
                f => f.Post().Reads("read_{}").Writes("write_{}"),
                call =>
                    what switch
                    {
                        "get" => call.GetAsync("write_1"),
                        "set" => call.SetAsync("read_1", "x"),
                        "delete" => call.DeleteAsync("write_1"),
                        "scan" => call.ScanAsync("write_"),
                        "lock" => call.LockAsync("read_1"),
                        _ => call.SetAsync("@app2/write_1", "x"),
                    }
            );
        }

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            foreach (var (what, expected) in Denials)
            {
                var result = await node.CallAsync($"app/{what}");
                Assert.Equal(InvocationStatus.PermissionDenied, result.Status);
                Assert.Contains(expected, result.Error, StringComparison.Ordinal);
            }

            Assert.Equal(0, node.Engine.Commits);
        });
    }

    [Fact]
    public void Using_the_host_after_the_invocation_ends_throws_ObjectDisposedException()
    {
        var host = default(IInvocationHost);
        _sim.App("app")
            .Function(
                "leak",
                f => f.Post().Writes("k_{}"),
                call =>
                {
                    host = call.Host;
                    return Task.CompletedTask;
                }
            );

        _sim.Run(async () =>
        {
            var node = await _sim.BootAsync();
            await node.CallAsync("app/leak");

            await Assert.ThrowsAsync<ObjectDisposedException>(async () =>
                await host!.CommitAsync(new KvBatch().Set("k_1", "x"u8), default)
            );
            await Assert.ThrowsAsync<ObjectDisposedException>(async () =>
                await host!.GetAsync("k_1", new ArrayBufferWriter<byte>(), default)
            );
            Assert.Equal(0, node.Engine.Commits);
        });
    }

    private static IEnumerable<(string What, string Expected)> Denials =>
        [
            ("get", "app/get may not get the key 'write_1'; expected get among the operations"),
            ("get", "'write_{}' [set] (manifest line 2)"),
            ("set", "app/set may not set the key 'read_1'"),
            ("delete", "app/delete may not delete the key 'write_1'"),
            ("scan", "app/scan may not scan from 'write_'"),
            ("lock", "app/lock may not set the key 'read_1'"),
            ("other", "'@app2/write_1'"),
        ];
}
