using System.Buffers;
using Waverless.Cluster.Moves;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Maintenance;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>Partitions are copied to another engine with all their data.</summary>
internal sealed class TransferContract : StorageContract
{
    private const int ChunkBytes = 4096;

    private static readonly PartitionId Other = new("shop", 3);
    private static readonly int Shard = Shards.Of(P);

    private StoragePlace? _otherPlace;
    private IStorageEngine? _target;

    private IPartitionTransfer Source => Require<IPartitionTransfer>();

    private IPartitionTransfer Target => _target!.As<IPartitionTransfer>()!;

    [Case]
    public async Task A_transfer_copies_all_records_of_a_partition_and_its_revisions_continue()
    {
        await OpenTargetAsync();
        var last = await FillAsync();
        var counts = Require<IDeferredWork>().DeferredIn(P);
        Copy(Source, Target);

        Assert.Equal(Texts(Dump(Source)), Texts(Dump(Target)));
        Assert.Equal(counts, _target!.As<IDeferredWork>()!.DeferredIn(P));
        Assert.Equal([], (await _target!.As<IStoreMaintenance>()!.VerifyAsync(Ct)).Defects);
        var next = await _target!.CommitAsync(P, Put("after", "move"), Ct);
        Assert.Equal(last + 1, next.Revision.Number);
        Assert.Equal(
            (await CommitAsync(c => c.Put(B("after"), B("move")))).Revision.Incarnation,
            next.Revision.Incarnation
        );
    }

    [Case]
    public async Task A_transfer_includes_writes_and_deletes_made_during_the_export()
    {
        await OpenTargetAsync();
        await PutAsync("stays", "1");
        await PutAsync("goes", "1");
        await CommittedAsync(c => AddReady(c, "f", "done meanwhile"));
        using (var export = Source.Export(P))
        {
            var import = Target.Import(P, export.Incarnation);
            Write(import, export.ReadNext);
            await PutAsync("stays", "2");
            await DeleteAsync("goes");
            await PutAsync("comes", "1");
            await PutAsync("comes and goes", "1");
            await DeleteAsync("comes and goes");
            var done = Assert.Single(await EventsAsync("f", EventState.Ready));
            await CommittedAsync(c => c.Complete(B("f"), EventState.Ready, done.Position));
            Assert.True(export.ChangedCount > 0);
            Write(import, export.ReadChanged);
            Assert.Equal(0, export.ChangedCount);
            Assert.Equal(export.LastRevision, import.Complete());
        }

        Assert.Equal(Texts(Dump(Source)), Texts(Dump(Target)));
        Assert.Equal([], (await _target!.As<IStoreMaintenance>()!.VerifyAsync(Ct)).Defects);
    }

    [Case]
    public async Task A_fenced_shard_rejects_commits_until_unfenced_even_after_a_restart()
    {
        await PutAsync("key", "before");
        await Source.FenceAsync(Shard);
        await RefusedAsync();
        await ReopenAsync();
        Assert.Equal([Shard], Source.Fenced);
        await RefusedAsync();
        Assert.Equal("before", await GetAsync("key"));
        Source.Unfence(Shard);
        await PutAsync("key", "after");
        await ReopenAsync();
        Assert.Empty(Source.Fenced);

        async Task RefusedAsync()
        {
            var refused = await CommitAsync(c => c.Put(B("key"), B("lost")));
            Assert.Equal(CommitRejection.Unavailable, refused.Rejection);
        }
    }

    [Case]
    public async Task A_partition_is_visible_only_after_its_import_completes()
    {
        var records = Dump(await FilledAsync());
        Source.Delete(P);
        Assert.DoesNotContain(P, Engine.Partitions);
        var import = Source.Import(P, 1);
        import.Write(records);
        Assert.DoesNotContain(P, Engine.Partitions);
        Assert.Null(await GetAsync("plain"));
        await ReopenAsync();
        Assert.DoesNotContain(P, Engine.Partitions);
        Assert.Equal([], (await Require<IStoreMaintenance>().VerifyAsync(Ct)).Defects);

        import = Source.Import(P, 1);
        import.Write(records);
        import.Write(records);
        import.Complete();
        await ReopenAsync();
        Assert.Equal("value", await GetAsync("plain"));
        Assert.Equal(Texts(records), Texts(Dump(Source)));
    }

    [Case]
    public async Task A_discarded_import_leaves_no_records()
    {
        var records = Dump(await FilledAsync());
        Source.Delete(P);
        var import = Source.Import(P, 1);
        import.Write(records);
        import.Discard();
        import.Discard();
        await PutAsync("new", "1");
        Assert.Null(await GetAsync("plain"));
        Assert.Empty(await EventsAsync("f", EventState.Ready));
        Assert.Equal([], (await Require<IStoreMaintenance>().VerifyAsync(Ct)).Defects);
    }

    [Case]
    public async Task Import_rejects_an_existing_partition_and_node_level_records()
    {
        await FillAsync();
        Assert.Throws<StorageException>(() => Source.Import(P, 1));
        var import = Source.Import(Other, 1);
        foreach (byte[] key in new byte[][] { [], [0, 1], [255, 1] })
        {
            Assert.Throws<StorageException>(() => import.Write([new MovedRecord(key, B("x"))]));
        }

        import.Discard();
    }

    [Case]
    public async Task A_repeated_chunk_is_applied_once_and_an_invalid_chunk_is_rejected_with_the_reason()
    {
        await FillAsync();
        using var moving = new MovingPartition(P, Source.Export(P));
        var chunk = moving.Next()!;
        chunk.Sequence = 1;
        await OpenTargetAsync();
        var import = new ShardImport(Target, [Shard], 0);
        var early = chunk.Clone();
        early.Sequence = 2;
        Assert.Contains("expected 1", import.Write(early, 0), StringComparison.Ordinal);
        var foreign = chunk.Clone();
        foreign.App = "";
        Assert.Contains(
            "does not belong to this move",
            import.Write(foreign, 0),
            StringComparison.Ordinal
        );
        var torn = chunk.Clone();
        torn.Records.RemoveAt(0);
        Assert.Contains("has a bad checksum", import.Write(torn, 0), StringComparison.Ordinal);
        var turned = chunk.Clone();
        turned.Check ^= 1;
        Assert.Contains("has a bad checksum", import.Write(turned, 0), StringComparison.Ordinal);

        Assert.Null(import.Write(chunk, 0));
        Assert.Null(import.Write(chunk, 0));
        var sum = moving.Summarize();
        sum.Digest ^= 1;
        Assert.Contains("is incomplete", import.Finish([sum], 0), StringComparison.Ordinal);
        Assert.Contains("0 were sent", import.Finish([], 0), StringComparison.Ordinal);
        Assert.DoesNotContain(P, _target!.Partitions);
        Assert.Null(import.Finish([moving.Summarize()], 0));
        Assert.Null(import.Finish([moving.Summarize()], 0));
        Assert.Equal(Texts(Dump(Source)), Texts(Dump(Target)));
        import.Discard();
        Assert.DoesNotContain(P, _target.Partitions);
    }

    [Case]
    public async Task A_large_partition_is_exported_in_chunks_of_about_the_requested_size()
    {
        for (var i = 0; i < 64; i++)
        {
            await PutAsync($"key-{i}", new string('v', 1024));
        }

        using var export = Source.Export(P);
        var pieces = 0;
        for (var records = new List<MovedRecord>(); export.ReadNext(records, ChunkBytes); )
        {
            // The last record of a chunk may exceed the requested size.
            Assert.True(records.SkipLast(1).Sum(record => record.Bytes) < ChunkBytes);
            pieces++;
            records.Clear();
        }

        Assert.True(pieces >= 64 * 1024 / ChunkBytes, $"{pieces} pieces");
    }

    [Case]
    public async Task Deleting_a_partition_survives_a_restart_and_does_not_affect_other_partitions()
    {
        await FillAsync();
        await PutAsync("beside", "1", Other);
        Source.Delete(P);
        Source.Delete(P);
        await ReopenAsync();
        Assert.Equal([Other], Engine.Partitions);
        Assert.Null(await GetAsync("plain"));
        Assert.Equal("1", await GetAsync("beside", Other));
        Assert.Equal(default, Require<IDeferredWork>().DeferredIn(P));
        Assert.Equal([], (await Require<IStoreMaintenance>().VerifyAsync(Ct)).Defects);
    }

    [Case("delete")]
    [Case("import, given up")]
    [Case("import, crashed")]
    public async Task A_new_partition_contains_no_data_of_a_deleted_partition(string how)
    {
        var records = Dump(await FilledAsync());
        await ReopenAsync();
        Source.Delete(P);
        if (how != "delete")
        {
            var import = Source.Import(P, 1);
            import.Write(records);
            await ReopenAsync();
            if (how == "import, given up")
            {
                import = Source.Import(P, 1);
                import.Write(records);
                import.Discard();
            }
        }

        await ReopenAsync();
        await PutAsync("first", "1", Other);
        Assert.Null(await GetAsync("plain", Other));
        using (var snapshot = await Engine.SnapshotAsync(Other, default, Ct))
        {
            var into = new ArrayBufferWriter<byte>();
            Assert.False((await snapshot.GetAsync("plain", KeyArea.Data, into, Ct)).Found);
        }

        var result = await CommitAsync(
            c =>
            {
                c.RequireAbsent("plain"u8);
                c.Put("plain"u8, "new"u8);
            },
            Other
        );
        Assert.True(result.IsCommitted, result.Reason);
        Assert.Equal([], (await Require<IStoreMaintenance>().VerifyAsync(Ct)).Defects);
    }

    [Case]
    public async Task Saved_node_state_survives_a_restart()
    {
        Assert.Null(Source.LoadNodeState());
        Source.SaveNodeState("one"u8);
        Source.SaveNodeState("two"u8);
        await ReopenAsync();
        Assert.Equal(B("two"), Source.LoadNodeState());
    }

    public override async Task SetUpAsync(ContractSuite suite)
    {
        await base.SetUpAsync(suite);
        RequireBuiltIn();
    }

    protected override async ValueTask CloseAsync()
    {
        if (_target is not null)
        {
            await _target.DisposeAsync();
            await _otherPlace!.DisposeAsync();
        }
    }

    private async Task OpenTargetAsync()
    {
        _otherPlace = CreatePlace();
        _otherPlace.Time = Clock;
        _target = await _otherPlace.OpenAsync(new RecordingListener(), Limits);
    }

    private async Task<IPartitionTransfer> FilledAsync()
    {
        await FillAsync();
        return Source;
    }

    /// <summary>Writes a record of each kind. Returns the newest revision.</summary>
    private async Task<ulong> FillAsync()
    {
        await PutAsync("plain", "value");
        await CommittedAsync(c => c.PutUntil(B("expires"), B("soon"), 90_000));
        await CommittedAsync(c => c.PutUntil(B("answer"), B("kept"), 90_000, KeyArea.System));
        await CommittedAsync(c =>
        {
            AddReady(c, "f", "ready");
            AddReady(c, "g", "away", target: Other);
        });
        var dead = await CommittedAsync(c => AddReady(c, "f", "dead"));
        await CommittedAsync(c =>
            c.Bury(
                B("f"),
                EventState.Ready,
                new EventPosition(0, EventPosition.NormalPriority, dead, 0),
                Message("dead")
            )
        );
        await CommittedAsync(c =>
            c.Accept(Other, 7, 0, B("f"), EventState.Delayed, 80_000, 128, Message("accepted"))
        );
        return await DeleteAsync("nothing");
    }

    private static void Copy(IPartitionTransfer from, IPartitionTransfer to)
    {
        using var export = from.Export(P);
        var import = to.Import(P, export.Incarnation);
        Write(import, export.ReadNext);
        Write(import, export.ReadChanged);
        Assert.Equal(export.LastRevision, import.Complete());
    }

    private static void Write(IPartitionImport import, Func<List<MovedRecord>, int, bool> read)
    {
        for (var records = new List<MovedRecord>(); read(records, ChunkBytes); records.Clear())
        {
            import.Write(records);
        }
    }

    private static Commit Put(string key, string value)
    {
        var commit = new Commit();
        commit.Put(B(key), B(value));
        return commit;
    }

    private static List<MovedRecord> Dump(IPartitionTransfer engine)
    {
        using var export = engine.Export(P);
        var all = new List<MovedRecord>();
        for (var records = new List<MovedRecord>(); export.ReadNext(records, ChunkBytes); )
        {
            all.AddRange(records);
            records.Clear();
        }

        return all;
    }

    private static List<string> Texts(List<MovedRecord> records) =>
        [
            .. records.Select(record =>
                Convert.ToHexString(record.Key.Span)
                + "="
                + (record.Value is { } value ? Convert.ToHexString(value.Span) : "")
            ),
        ];
}
