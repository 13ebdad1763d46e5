using System.Buffers;
using System.Text;
using System.Text.Json;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Loads the input of a task for its function, and commits the function's response.</summary>
internal sealed class StageInvocation(InvocationHost host, StageTask task, CancellationToken ct)
{
    private const int ConcurrentReadsMax = 64;

    private readonly KvKey _marker = KvKey.FromString(SplitKeys.Marker(task));
    private readonly KvBatch _batch = new();

    private int ValueBytesMax => host.Run.Commits.Limits.ValueBytesMax;

    /// <summary>Returns the input. Null if the function must not run.</summary>
    public async ValueTask<ReadOnlyMemory<byte>?> LoadAsync()
    {
        var marker = await host.GetAsync(_marker, new ArrayBufferWriter<byte>(), ct);
        if (marker is not { Found: true, Length: 0 })
        {
            return null;
        }

        _batch.RequireRevision(_marker, marker.Number);
        var bodyMax = host.Run.Function.Manifest.Limits.Body;
        if (task.Bytes > bodyMax)
        {
            var advice = task.SourceSlots is null
                ? "Raise"
                : "Raise the number of shares if it has many keys, or";
            await FailRunAsync(
                $"The input has {task.Bytes} bytes; expected at most {bodyMax}. {advice} 'limits: body'."
            );
            return null;
        }

        if (task.Part is not null)
        {
            var part = await PartLoader.LoadAsync(host, task, ct);
            if (part.Error is null)
            {
                return part.Bytes;
            }

            await FailRunAsync(part.Error);
            return null;
        }

        var entries = await ReadEntriesAsync();
        var foundBytes = entries.Sum(entry => (long)entry.Value.Length);
        if (foundBytes != task.Bytes)
        {
            // If the keys are missing because the run is ending, the coordinator ignores the message.
            await FailRunAsync(
                $"The store has {foundBytes} of the input's {task.Bytes} bytes. Start the run again."
            );
            return null;
        }

        if (task.SourceSlots is null)
        {
            entries.ForEach(entry => _batch.Delete(entry.Key));
        }

        return Concatenate(entries);
    }

    /// <summary>Commits the response with the end of the task.</summary>
    public async ValueTask<InvocationResult> StoreAsync(InvocationResult result)
    {
        if (result.HttpStatus >= 400)
        {
            // The run needs the output of each task, so an error cannot commit.
            return ErrorResponses.ToFailure(host.Run.Call, result);
        }

        var response = BodyOf(result);
        if (task is { Format: RunFormat.Values, Next: null, Output: null } && !response.IsEmpty)
        {
            await FailRunAsync(
                "Nothing receives the function's response. Add a function that gathers it, or an output."
            );
            return InvocationResult.Completed();
        }

        using var staged = new ResultWriter(host, task);
        ResultPiece? piece = null;
        if (task.Format == RunFormat.Files && ResultWriter.Receives(task))
        {
            await staged.WriteAsync(response, ct);
            piece = await staged.CompleteAsync(_batch, ct);
        }
        else if (task.Output is { } output)
        {
            await AddOutputAsync(KvKey.FromString(output), response);
        }

        var shareBytes = task.Next is { } next ? AddShares(next, response.Span) : null;
        await CommitAsync(
            new(RunMessageKind.Done, task.Run)
            {
                Slot = task.Slot,
                Number = task.Number,
                Result = piece,
                ShareBytes = shareBytes,
            }
        );
        return result;
    }

    private async ValueTask<List<KvEntry>> ReadEntriesAsync()
    {
        // The values never change, so the transaction does not have to check them.
        if (task.SourceSlots is not { } count)
        {
            return await ReadSlotAsync(
                task.Slot,
                (partition, range) => host.ScanAsync(partition, range, isDetached: true, ct)
            );
        }

        // A share can start before the commits of its own partition are durable, and thus visible.
        await host.ConfirmAsync(ct);
        var entries = new List<KvEntry>();
        var foundBytes = 0L;
        var groups = SplitKeys.Slots(task.FirstSourceSlot, count).Chunk(ConcurrentReadsMax);
        foreach (var slots in groups.TakeWhile(_ => foundBytes < task.Bytes))
        {
            var reads = slots.Select(slot => ReadSlotAsync(slot, ScanStoreAsync));
            var found = new KvPage([.. (await reads.AllEndedAsync()).SelectMany(one => one)], null);
            host.Run.Traffic.RecordRead(found);
            entries.AddRange(found.Entries);
            foundBytes += found.Entries.Sum(entry => (long)entry.Value.Length);
        }

        return entries;
    }

    // The host allows one operation at a time, so each read would wait for a busy node in turn.
    private ValueTask<KvPage> ScanStoreAsync(PartitionId partition, KvRange range) =>
        host.Run.Commits.Engine.ScanAsync(partition, range, new() { Meter = host.Run }, ct);

    private async Task<List<KvEntry>> ReadSlotAsync(
        int slot,
        Func<PartitionId, KvRange, ValueTask<KvPage>> scan
    )
    {
        var entries = new List<KvEntry>();
        var prefix = SplitKeys.Input(task.Run, slot, task.Function, task.Number);
        var partition = host.Layouts.Stored.IdOf(Encoding.UTF8.GetBytes(prefix));
        for (KvRange? rest = KvRange.Prefix(prefix); rest is { } range; )
        {
            var page = await scan(partition, range);
            entries.AddRange(page.Entries);
            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        return entries;
    }

    /// <summary>Joins the values in the order of the tasks that have produced them.</summary>
    private byte[] Concatenate(List<KvEntry> entries)
    {
        entries.Sort(static (one, other) => SourceOf(one).SequenceCompareTo(SourceOf(other)));
        var input = GC.AllocateUninitializedArray<byte>((int)task.Bytes);
        var position = 0;
        foreach (var entry in entries)
        {
            entry.Value.CopyTo(input.AsMemory(position));
            position += entry.Value.Length;
        }

        return input;

        static ReadOnlySpan<byte> SourceOf(KvEntry entry) =>
            entry.Key.Span[entry.Key.Span.LastIndexOf((byte)'/')..];
    }

    private ReadOnlyMemory<byte> BodyOf(in InvocationResult result)
    {
        if (
            !host.Run.Function.App.Traits.ReturnsJson
            || result.Body.IsEmpty
            || !Serialization.JsonSyntax.IsJsonType(result.ContentType ?? "")
        )
        {
            return result.Body;
        }

        using var json = JsonDocument.Parse(result.Body);
        return json.RootElement.ValueKind switch
        {
            JsonValueKind.String => Encoding.UTF8.GetBytes(json.RootElement.GetString()!),
            JsonValueKind.Null => default,
            _ => result.Body,
        };
    }

    private int[] AddShares(RunStep next, ReadOnlySpan<byte> lines)
    {
        var shares = Shuffle.Divide(lines, next.Total!.Value);
        foreach (var (number, share) in shares.Index())
        {
            if (share is not null)
            {
                var prefix = SplitKeys.Input(task.Run, task.Slot, next.Function, number);
                _batch.AddInput(prefix, task.Number, share.WrittenSpan, ValueBytesMax);
            }
        }

        return Array.ConvertAll(shares, share => share?.WrittenCount ?? 0);
    }

    private async ValueTask AddOutputAsync(KvKey key, ReadOnlyMemory<byte> response)
    {
        if (response.Length <= ValueBytesMax)
        {
            _batch.Set(key, response.Span);
            return;
        }

        await using var writer = await host.OpenBlobWriteAsync(key, ct);
        await writer.WriteAsync(response, ct);
        _batch.SetBlob(await writer.CompleteAsync(ct));
    }

    private ValueTask FailRunAsync(string error) => CommitAsync(RunMessage.Failed(task, error));

    // The condition on the marker fails if the run has ended meanwhile. The batch then has no effect.
    private async ValueTask CommitAsync(RunMessage report) =>
        await host.CommitAsync(report.AddTo(_batch.Set(_marker, "done"u8)), ct);
}
