using System.Text;
using System.Text.Json;
using Waverless.Events;
using Waverless.Kv;
using static System.FormattableString;

namespace Waverless.Splitting;

/// <summary>Starts the runs of stored inputs, and splits these inputs in a built-in function.</summary>
/// <remarks>After an interruption, the function's next attempt continues with the missing parts.</remarks>
/// <param name="store">The runs of the function.</param>
/// <param name="stores">Opens the sources.</param>
/// <param name="options">The context that the tasks inherit.</param>
internal sealed class StoredRuns(RunStore store, InputStores stores, MessageOptions options)
{
    /// <summary>Begins the source of a run whose lease lists its inputs, and does not expire.</summary>
    private const string Listed = "listed/";

    private readonly Splitter _splitter = new(store, options);

    /// <summary>The settings that decide where parts end.</summary>
    private string Boundaries
    {
        get
        {
            var split = store.Function.Split!;
            return Invariant(
                $"{split.Size}/{split.RecordSize}/{split.Delimiter}{split.FormatText}"
            );
        }
    }

    /// <summary>Returns the run, without its tenant, that a message names. Null if it names none.</summary>
    public static RunId? RunIn(ReadOnlySpan<byte> message) =>
        Encoding.UTF8.GetString(message).Split('\n') is [var function, var name, var token]
            ? new(function, name, token)
            : null;

    /// <summary>Stores a run with the list of its sources, and the message that splits them.</summary>
    /// <exception cref="Invocations.InvocationRefusedException">The run has not started.</exception>
    public async ValueTask<RunRecord> StartAsync(
        StoredSource[] sources,
        string? name,
        string? parameters,
        CancellationToken ct
    )
    {
        var run = _splitter.Create(name, Listed + Boundaries, parameters);
        var id = run.Id;
        var batch = (KvBlob list) =>
            new KvBatch()
                .SetBlob(list)
                .Enqueue(
                    SplitKeys.SplitterOf(id.Function),
                    Encoding.UTF8.GetBytes($"{id.Function}\n{id.Name}\n{id.Token}"),
                    id.Route(options, id.Name)
                );
        var isAdded = await store.TryCommitBlobAsync(
            KvKey.FromString(SplitKeys.Lease(id)),
            JsonSerializer.SerializeToUtf8Bytes(sources, SplitJson.Default.StoredSourceArray),
            list => store.TryAddAsync(run, batch(list), ct),
            ct
        );
        return isAdded ? run : throw Splitter.NameInUse(run);
    }

    /// <summary>Splits the sources of a run that <see cref="StartAsync"/> has stored.</summary>
    public async ValueTask SplitListedAsync(RunId id, CancellationToken ct)
    {
        var (run, _) = await store.ReadAsync(id.Name, ct);
        if (run is not { State: SplitRunState.Receiving } || run.Id.Token != id.Token)
        {
            return;
        }

        if (run.Source != Listed + Boundaries)
        {
            const string Changed =
                "The settings of 'split' changed while the input was being split.";
            await _splitter.FailAsync(run, Changed, ct);
        }
        else if (await ReadListAsync(id, ct) is { } sources)
        {
            await _splitter.SplitStoredAsync(run, stores.OpenEachAsync(sources, default), ct);
        }
    }

    /// <summary>Starts or continues the run for a write to the function's key.</summary>
    /// <param name="value">The value. Null if its key has been deleted.</param>
    /// <param name="write">The event of the write.</param>
    /// <param name="ct">Interrupts the call.</param>
    /// <returns>Why the call must be repeated later. Null if the event is complete.</returns>
    public async ValueTask<string?> SplitValueAsync(
        KvBlobReader? value,
        EventRecord write,
        CancellationToken ct
    )
    {
        var name = SplitKeys.NameIn(store.Function.Split!.Key!, write.LocalKey.Span);
        var identity = Invariant($"{value?.Number}/{value?.Length}/{Boundaries}");
        var (run, _) = await store.ReadAsync(name, ct);
        if (run?.Source != identity)
        {
            await FailEarlierValueAsync(run, ct);
            if (value is null)
            {
                return null;
            }

            if (store.HasEarlierRelease)
            {
                return Splitter.UpdateIsRunning;
            }

            run = store.Create(name, identity);
            if (!await store.TryAddAsync(run, new(), ct))
            {
                return $"The earlier run '{name}' has not ended.";
            }
        }

        if (run.State == SplitRunState.Receiving)
        {
            InputSource[] only = [SourceOf(value!, write)];
            await _splitter.SplitStoredAsync(run, only.ToAsyncEnumerable(), ct);
        }

        return null;
    }

    private InputSource SourceOf(KvBlobReader value, EventRecord write)
    {
        var key = Encoding.UTF8.GetString(write.LocalKey.Span);
        return new(key, value.AsStream())
        {
            ContentType = value.ContentType,
            Stored = store.Pin(key, value),
        };
    }

    private async ValueTask FailEarlierValueAsync(RunRecord? run, CancellationToken ct)
    {
        if (
            run is { State: SplitRunState.Receiving, Source: { } source }
            && !source.StartsWith(Listed, StringComparison.Ordinal)
        )
        {
            await _splitter.FailAsync(
                run,
                "The value or the settings of 'split' changed while the value was being split.",
                ct
            );
        }
    }

    /// <summary>Returns null if the run has ended meanwhile.</summary>
    private async ValueTask<StoredSource[]?> ReadListAsync(RunId run, CancellationToken ct)
    {
        using var list = await store.Keys.OpenBlobReadAsync(
            KvKey.FromString(SplitKeys.Lease(run)),
            ct
        );
        if (list is null)
        {
            return null;
        }

        var json = new byte[list.Length];
        await list.AsStream().FillAsync(json, ct);
        return JsonSerializer.Deserialize(json, SplitJson.Default.StoredSourceArray);
    }
}
