using System.Buffers;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Hosting.Support;
using Waverless.Kv;

namespace Waverless.Hosting.Entities;

/// <summary>Host code selects a partition, and the app is repartitioned before the read arrives.</summary>
public sealed class ReadDuringSwitchTests : IDisposable
{
    private static readonly AsyncLocal<bool> IsHostCode = new();

    private static readonly Ticket First = new("a", 1, 10);

    private static readonly KvKey Key = Desk.KeyOf(First);

    private static readonly Dictionary<string, Func<IKvStore, Task<bool>>> Operations = new()
    {
        ["get"] = async store => await store.GetAsync(Key) is not null,
        ["get many"] = async store => await store.GetManyAsync([Key]) is [not null],
        ["scan"] = async store =>
            (await store.ScanAsync(KvRange.Prefix("ticket_"))).Entries.Count == 2,
        ["query"] = async store =>
            await store.Query<Ticket>().AcrossPartitions().AllAsync().CountAsync() == 2,
        ["count"] = async store => await store.Query<Ticket>().AcrossPartitions().CountAsync() == 2,
        ["save"] = async store => (await store.SaveAsync(First with { Rank = 3 })).IsCommitted,
        ["save many"] = async store => await store.SaveManyAsync([First with { Rank = 3 }]) == 1,
        ["update"] = async store =>
            (
                await store.UpdateAsync(Ticket.KeyOf("a", 1), old => old with { Rank = 3 })
            ).IsCommitted,
        ["erase"] = async store => (await store.EraseAsync(Key)).IsCommitted,
    };

    private readonly TempFolder _folder = new();

    public static TheoryData<string> Names => [.. Operations.Keys];

    public void Dispose() => _folder.Dispose();

    [FullRunTheory]
    [MemberData(nameof(Names))]
    public async Task The_operation_is_repeated_in_the_new_layout(string name)
    {
        await using (var before = await StartAsync(2, decorate: null))
        {
            await before.Store("desk").SaveManyAsync([First, new Ticket("b", 2, 20)]);
        }

        LateReads engine = null!;
        await using var node = await StartAsync(5, inner => engine = new LateReads(inner));
        IsHostCode.Value = true;
        var operation = Operations[name](node.Store("desk"));
        IsHostCode.Value = false;

        await engine.HasRead.Task;
        await Eventually.HoldsAsync(() => !node.Node.Layouts.Changes.Any());
        engine.HasSwitched.SetResult();

        Assert.True(await operation);
    }

    private Task<TestNode> StartAsync(int partitions, Func<IStorageEngine, LateReads>? decorate) =>
        TestNode.StartAsync(
            waverless =>
            {
                waverless
                    .AddFunction("desk/run", () => "", f => f.Writes<Ticket>())
                    .ConfigureApp("desk", app => app.Partitions(partitions));
                if (decorate is not null)
                {
                    waverless.DecorateStorage((inner, _) => decorate(inner));
                }
            },
            TestNode.Settings(("DataFolder", _folder["data"]))
        );

    /// <summary>Holds the repartitioning until host code reads, and that read until the switch.</summary>
    private sealed class LateReads(IStorageEngine inner) : DelegatingStorageEngine(inner)
    {
        public TaskCompletionSource HasRead { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource HasSwitched { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override async ValueTask<KvRead> GetAsync(
            PartitionId p,
            KvKey key,
            ReadOptions how,
            IBufferWriter<byte> into,
            CancellationToken ct
        )
        {
            await DelayAsync();
            return await Inner.GetAsync(p, key, how, into, ct);
        }

        public override async ValueTask<KvPage> ScanAsync(
            PartitionId p,
            KvRange range,
            ReadOptions how,
            CancellationToken ct
        )
        {
            await DelayAsync();
            return await Inner.ScanAsync(p, range, how, ct);
        }

        public override async ValueTask<IReadSnapshot> SnapshotAsync(
            PartitionId p,
            ReadOptions how,
            CancellationToken ct
        )
        {
            await DelayAsync();
            return await Inner.SnapshotAsync(p, how, ct);
        }

        public override async ValueTask<CommitResult> CommitAsync(
            PartitionId p,
            Commit commit,
            CancellationToken ct
        )
        {
            // Only the new layout has these partitions.
            if (p is { App: "desk", Number: >= 2 })
            {
                await HasRead.Task.WaitAsync(ct);
            }

            return await Inner.CommitAsync(p, commit, ct);
        }

        private Task DelayAsync()
        {
            if (!IsHostCode.Value)
            {
                return Task.CompletedTask;
            }

            HasRead.TrySetResult();
            return HasSwitched.Task;
        }
    }
}
