using System.Buffers;
using Waverless.Kv.Transfer;
using Waverless.Storage.Apply;
using Waverless.Storage.Engine;
using Waverless.Storage.Moves;

namespace Waverless.Storage.Objects;

/// <summary>Imports a partition from another node, and writes its large blobs to files.</summary>
internal sealed class ObjectImport(
    EngineContext context,
    FileCollector files,
    PartitionImport inner
) : IPartitionImport
{
    private readonly List<ObjectId> _written = [];

    public void Write(IReadOnlyList<MovedRecord> records)
    {
        List<MovedRecord> changed = [.. records];
        foreach (var run in FindRuns(records))
        {
            WriteObject(run, changed);
        }

        if (records.Any(record => record.Key.Span is [(byte)KeySpace.Objects]))
        {
            ChunkReader.Wait(ObjectFormat.RequireAsync(context));
        }

        inner.Write(changed);
    }

    public ulong Complete()
    {
        var partition = inner.Complete(head: null);
        End(partition);
        return partition.Progress.Last;
    }

    public void Discard()
    {
        inner.Discard();
        End(partition: null);
    }

    private static List<ChunkRun> FindRuns(IReadOnlyList<MovedRecord> records)
    {
        List<ChunkRun> runs = [];
        ChunkRun? open = null;
        foreach (var (index, record) in records.Index())
        {
            var stored = record.Value.GetValueOrDefault().Span;
            if (
                record.Key.Span is [(byte)KeySpace.Records, .. var key]
                && ChunkRun.IsContent(key)
                && stored.Length > StoredValue.HeaderBytes(0)
                && StoredValue.IsPlain(stored)
            )
            {
                open = ChunkRun.Add(runs, open, key, index, StoredValue.Bytes(stored).Length);
            }
        }

        return runs.FindAll(run => run.NeedsObject);
    }

    private void WriteObject(ChunkRun run, List<MovedRecord> records)
    {
        var bytes = run.Chunks.Sum(chunk => chunk.Length);
        if (!context.Objects.HasRoom(bytes))
        {
            return;
        }

        var id = run.CreateId(home: Guid.Empty);
        var content = new ArrayBufferWriter<byte>(bytes);
        foreach (var (index, _) in run.Chunks)
        {
            var stored = records[index].Value!.Value.Span;
            var reference = ChunkReference.Create(
                id,
                content.WrittenCount,
                StoredValue.Bytes(stored)
            );
            content.Write(StoredValue.Bytes(stored));
            var value = new byte[StoredValue.HeaderBytes(0) + ChunkReference.Bytes];
            var rest = StoredValue.WriteHeader(
                value,
                StoredValue.Revision(stored),
                0,
                isReference: true
            );
            reference.Encode().CopyTo(rest);
            records[index] = new MovedRecord(records[index].Key, value);
        }

        ChunkReader.Wait(ObjectFormat.RequireAsync(context));
        context.Objects.Writing[id] = true;
        _written.Add(id);
        var name = id.NameIn(inner.Number);
        ChunkReader.Wait(context.Objects.Folder!.WriteAsync(name, content.WrittenMemory, default));
    }

    /// <summary>Deletes the files whose chunks were discarded, or have changed during the move.</summary>
    private void End(Partition? partition)
    {
        _written.ForEach(id => context.Objects.Writing.TryRemove(id, out _));
        files.Settle(
            partition,
            inner.Number,
            _written.ConvertAll(id => files.Suspect(inner.Number, id, []))
        );
        _written.Clear();
    }
}
