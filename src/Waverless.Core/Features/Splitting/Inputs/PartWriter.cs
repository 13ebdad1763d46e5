using System.Buffers;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Opens a task for each part of a run's sources, in the part's slot. Not thread-safe.</summary>
/// <remarks>A part that exists is left as it is, so an interrupted input can be written again.</remarks>
/// <param name="store">The runs of the function.</param>
/// <param name="run">The run.</param>
/// <param name="options">The context that the tasks inherit.</param>
/// <param name="ct">Cancels the reads and the commits.</param>
internal sealed class PartWriter(
    RunStore store,
    RunRecord run,
    MessageOptions options,
    CancellationToken ct
)
{
    /// <summary>Sources of one run. A run with more is refused or fails.</summary>
    public const int SourcesMax = 100_000;

    private const int CommitsInFlightMax = 8;

    /// <summary>Size of a header in a task. With a longer header, the part is stored as a copy.</summary>
    private const int TaskHeaderBytesMax = 16 << 10;

    private readonly Queue<Task> _commits = new();

    // Sources with one name continue each other's offsets, so that a name and an offset identify a part.
    private readonly Dictionary<string, long> _bytesByName = new(StringComparer.Ordinal);
    private int _sources;
    private int _parts;
    private long _bytes;

    /// <summary>The commits that have begun, and that no method has waited for.</summary>
    public IEnumerable<Task> Pending => _commits;

    /// <exception cref="InvocationRefusedException">There are too many sources.</exception>
    public static void CheckSources(int count)
    {
        if (count > SourcesMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.PayloadTooLarge,
                $"The input has more than {SourcesMax} files, keys or objects. Use several runs."
            );
        }
    }

    public async ValueTask WriteAsync(InputSource source)
    {
        CheckSources(++_sources);
        var split = store.Function.Split!;
        var isEarlier = run.Format == RunFormat.Values;
        var rules = isEarlier ? ValueParts.RulesOf(split, source) : InputRules.Of(split, source);
        var firstOffset = _bytesByName.GetValueOrDefault(source.Name);
        using var reader = new PartReader(source.Content, rules, _bytes);
        while (await reader.ReadAsync(ct) is { IsEmpty: false } records)
        {
            var task = run.TaskOf(0, _parts++, reader.Header.Length + records.Length);
            var place = new PartPlace
            {
                Source = source.Name,
                Offset = firstOffset + reader.Offset,
                Format = rules.Format,
                Separator = rules.Separator,
            };
            _commits.Enqueue(
                isEarlier
                    ? ValueParts.StoreAsync(store, task, records.Span, options, ct)
                    : StoreAsync(task, PlaceInSource(place, source, reader), reader.Header, records)
            );
            if (_commits.Count == CommitsInFlightMax)
            {
                await _commits.Dequeue();
            }
        }

        _bytesByName[source.Name] = firstOffset + reader.Offset;
        _bytes += reader.Offset;
    }

    /// <summary>Waits for all commits, and returns the message that completes the input.</summary>
    public async ValueTask<RunMessage> CompleteAsync()
    {
        while (_commits.TryDequeue(out var commit))
        {
            await commit;
        }

        return new(RunMessageKind.Received, run.Id) { Parts = _parts, InputBytes = _bytes };
    }

    /// <summary>Makes the part a range of its source, if the source contains the part as it is.</summary>
    private static PartPlace PlaceInSource(
        PartPlace place,
        InputSource source,
        PartReader reader
    ) =>
        source.Stored is not null
        && reader is { StoredOffset: { } start, Header.Length: <= TaskHeaderBytesMax }
            ? place with
            {
                Stored = source.Stored,
                Start = start,
                Header = reader.Header.Length > 0 ? reader.Header : null,
            }
            : place;

    // The records are valid only until the first await.
    private async Task StoreAsync(
        StageTask task,
        PartPlace place,
        byte[] header,
        ReadOnlyMemory<byte> records
    )
    {
        task = task with { Part = place };
        if (place.Stored is not null)
        {
            await store.TryCommitAsync(task.AddTo(new(), options), ct);
            return;
        }

        var copy = ArrayPool<byte>.Shared.Rent((int)task.Bytes);
        header.CopyTo(copy, 0);
        records.CopyTo(copy.AsMemory(header.Length));
        await store.TryCommitBlobAsync(
            PartPlace.KeyOf(task),
            copy.AsMemory(0, (int)task.Bytes),
            blob => OpenTaskAsync(task, blob),
            ct
        );

        // After a failure, a cancelled write could still read the array.
        ArrayPool<byte>.Shared.Return(copy);
    }

    private async ValueTask<bool> OpenTaskAsync(StageTask task, KvBlob part) =>
        await store.TryCommitAsync(task.AddTo(new(), options).SetBlob(part), ct)
        || await IsStoredAsync(task);

    // A condition fails if the task exists, but also if a repartitioning has dropped the blob.
    private async ValueTask<bool> IsStoredAsync(StageTask task)
    {
        using var earlier =
            await store.Keys.OpenBlobReadAsync(PartPlace.KeyOf(task), ct)
            ?? throw new InvocationRefusedException(
                InvocationStatus.Unavailable,
                $"The partition of part {task.Number} changed while the part was being stored."
            );
        return true;
    }
}
