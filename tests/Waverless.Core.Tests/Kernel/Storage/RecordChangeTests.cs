using System.Text;
using Waverless.Apps;
using Waverless.Simulation;
using Waverless.Timers;

namespace Waverless.Kv;

/// <summary>A feature that the kernel does not know adds its records to batches.</summary>
public sealed class RecordChangeTests
{
    private static readonly PartitionId Home = new("app", 0);
    private readonly Sim _sim = new();
    private readonly TestApp _app;

    public RecordChangeTests()
    {
        _app = _sim.App("app");
        _app.Function("tick", f => f.Rpc(), _ => Task.CompletedTask);
    }

    [Fact]
    public void Records_of_host_code_commit_only_with_the_rest_of_their_batch() =>
        Run(async node =>
        {
            var store = node.Store("app");
            var batch = new KvBatch()
                .RequirePresent("open")
                .Set("k", "v"u8)
                .Add(new Note("a", "text"));
            Assert.Equal(CommitStatus.ConditionFailed, (await store.CommitAsync(batch)).Status);
            Assert.Null(await ReadAsync(node, "a"));

            var refused = await store.CommitAsync(
                new KvBatch().Set("k", "v"u8).Add(new Note("a", ""))
            );
            Assert.Equal("The note is empty.", refused.Reason);
            Assert.Null(await store.GetTextAsync("k"));

            await store.CommitAsync(new KvBatch().Set("open", "1"u8)).EnsureCommittedAsync();
            var result = await store.CommitAsync(batch).EnsureCommittedAsync();
            Assert.Equal(result.Revision.Number, (await ReadAsync(node, "a"))?.Number);
            Assert.Equal("v", await store.GetTextAsync("k"));
        });

    [Theory]
    [InlineData(CommitMode.Atomic, false, true)]
    [InlineData(CommitMode.Atomic, true, false)]
    [InlineData(CommitMode.Immediate, true, true)]
    public void Records_of_a_function_commit_with_its_keys(
        CommitMode mode,
        bool fails,
        bool isStored
    )
    {
        _app.Function(
            "write",
            f => f.Rpc().Writes("k").Commit(mode),
            async context =>
            {
                await context.CommitAsync(new KvBatch().Set("k", "v"u8).Add(new Note("a", "text")));
                if (fails)
                {
                    throw new InvalidOperationException("Failed after the write.");
                }
            }
        );
        Run(async node =>
        {
            Assert.Equal(!fails, (await node.CallAsync("app/write")).IsCompleted);
            Assert.Equal(isStored, await node.Store("app").GetTextAsync("k") is not null);
            Assert.Equal(isStored, await ReadAsync(node, "a") is not null);
        });
    }

    [Fact]
    public void An_idempotency_key_covers_the_content_of_records() =>
        Run(async node =>
        {
            ValueTask<CommitResult> CommitAsync(string text) =>
                node.Store("app")
                    .CommitAsync(new KvBatch { IdempotencyKey = "once" }.Add(new Note("a", text)));

            var first = await CommitAsync("one").EnsureCommittedAsync();
            Assert.Equal(first.Revision, (await CommitAsync("one")).Revision);
            Assert.Equal(
                CommitRejection.IdempotencyKeyReused,
                (await CommitAsync("two")).Rejection
            );
        });

    [Fact]
    public void A_commit_with_two_reconcilers_is_repeated_if_a_stored_record_changes() =>
        Run(async node =>
        {
            var counter = new CommitCounter(node, _sim);
            node.Node.Catalog.Plugins.Add(counter);
            await Task.WhenAll(
                Enumerable
                    .Range(0, 3)
                    .Select(async number =>
                    {
                        var batch = new KvBatch()
                            .Add(new Note("a", "text"))
                            .SetTimer(TimerStory.Every(60_000, $"t{number}"));
                        await node.Store("app").CommitAsync(batch).EnsureCommittedAsync();
                        Assert.NotNull(await node.Node.Timers("app").GetAsync($"t{number}"));
                    })
            );

            Assert.Equal(3, (await ReadAsync(node, "count"))?.Value.Length);
            Assert.InRange(counter.Attempts, 4, 6);
        });

    private static byte[] KeyOf(string name) => Encoding.UTF8.GetBytes($"note/{name}");

    private static ValueTask<KvEntry?> ReadAsync(SimNode node, string name) =>
        new RecordReader(node.Engine, Home).ReadEntryAsync(KeyOf(name));

    private void Run(Func<SimNode, Task> story) =>
        _sim.Run(async () =>
        {
            var node = _sim.Build();
            node.Node.Catalog.Plugins.Add(new NoteKind());
            await node.StartAsync();
            await story(node);
        });

    private sealed class NoteKind() : RecordKind("note/", RecordExport.Unordered, null)
    {
        public override RecordClaim ClaimOf(RecordOwner owner, KvEntry record) => new(true);
    }

    private sealed record Note(string Name, string Text) : RecordChange(Name)
    {
        public override string Kind => "note";

        public override ReadOnlyMemory<byte>[] GetContent() => [Encoding.UTF8.GetBytes(Text)];

        public override CommitResult? AppendTo(Commit commit, in RecordWriter writer)
        {
            if (Text.Length == 0)
            {
                return CommitResult.Rejected(CommitRejection.Malformed, "The note is empty.");
            }

            commit.Put(KeyOf(Name), Encoding.UTF8.GetBytes(Text), KeyArea.System);
            return null;
        }
    }

    /// <summary>Adds one byte to a record for each commit.</summary>
    private sealed class CommitCounter(SimNode node, Sim sim) : IRecordReconciler
    {
        public int Attempts { get; private set; }

        public CommitResult Conflict => throw new NotSupportedException();

        public bool IsNeeded(Commit commit) => true;

        public async ValueTask AppendAsync(
            CatalogSnapshot catalog,
            PartitionId partition,
            Commit commit,
            CancellationToken ct
        )
        {
            Attempts++;
            var (key, stored) = (KeyOf("count"), await ReadAsync(node, "count"));
            await sim.DelayAsync(1_000);
            if (stored is { Number: var number })
            {
                commit.RequireRevision(key, number, KeyArea.System);
            }
            else
            {
                commit.RequireAbsent(key, KeyArea.System);
            }

            commit.Put(key, new byte[(stored?.Value.Length ?? 0) + 1], KeyArea.System);
        }
    }
}
