using System.Runtime.CompilerServices;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>Finds the sources of a new run's inputs, with their current versions. Not thread-safe.</summary>
/// <param name="store">The runs of the function.</param>
/// <param name="stores">The buckets, and the keys of all apps.</param>
/// <param name="openRuns">Returns the runs of the function with an address.</param>
internal sealed class InputListing(
    RunStore store,
    InputStores stores,
    Func<string, CancellationToken, ValueTask<RunStore>> openRuns
)
{
    private readonly List<(SplitInput Input, List<StoredSource> Stored)> _inputs = [];
    private int _count;

    public bool HasStreams => _inputs.Exists(one => one.Input.Content is not null);

    public StoredSource[] Stored => [.. _inputs.SelectMany(one => one.Stored)];

    /// <exception cref="InvocationRefusedException">The input has no source, or the store fails.</exception>
    public async ValueTask AddAsync(SplitInput input, CancellationToken ct)
    {
        try
        {
            var found = input.Kind switch
            {
                SplitInputKind.Key => [await PinAsync(input.Name, ct)],
                SplitInputKind.Prefix => await ListKeysAsync(input.Name, ct),
                SplitInputKind.Bucket => await ListObjectsAsync(input.Owner!, input.Name, ct),
                SplitInputKind.Run => await ListResultAsync(input.Owner!, input.Name, ct),
                _ => [],
            };
            _count += found.Count;
            PartWriter.CheckSources(_count);
            _inputs.Add((input, found.ConvertAll(WithTypes)));
        }
        catch (StorageException failure)
        {
            throw CommitFailures.ToException(failure);
        }

        StoredSource WithTypes(StoredSource source) =>
            source with
            {
                ContentType = input.ContentType,
                ContentEncoding = input.ContentEncoding,
            };
    }

    /// <summary>Opens the streams and the stored sources, in the order of the inputs.</summary>
    public async IAsyncEnumerable<InputSource> OpenEachAsync(
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        foreach (var (input, stored) in _inputs)
        {
            if (input.Content is { } content)
            {
                yield return new(input.Name, content)
                {
                    ContentType = input.ContentType,
                    ContentEncoding = input.ContentEncoding,
                };
            }

            await foreach (var source in stores.OpenEachAsync(stored, ct))
            {
                yield return source;
            }
        }
    }

    private static InvocationRefusedException Missing(string error) =>
        new(InvocationStatus.NotFound, error);

    private async ValueTask<StoredSource> PinAsync(string key, CancellationToken ct)
    {
        using var value =
            await store.Keys.OpenBlobReadAsync(KvKey.FromString(key), ct)
            ?? throw Missing($"App '{store.App}' has no key '{key}'. Store the input first.");
        return store.Pin(key, value);
    }

    private async ValueTask<List<StoredSource>> ListKeysAsync(string prefix, CancellationToken ct)
    {
        var keys = new List<string>();
        for (KvRange? rest = KvRange.Prefix(prefix) with { IsKeysOnly = true }; rest is { } range; )
        {
            var page = await store.ScanAsync(range, ct);
            keys.AddRange(page.Entries.Select(entry => entry.Key.ToString()));
            PartWriter.CheckSources(_count + keys.Count);
            rest = page.Next is { } next ? range.ContinueAt(next) : null;
        }

        var sources = new List<StoredSource>();
        foreach (var key in keys)
        {
            sources.Add(await PinAsync(key, ct));
        }

        return sources.Count > 0
            ? sources
            : throw Missing(
                $"No key of app '{store.App}' begins with '{prefix}'. Check the prefix."
            );
    }

    private async ValueTask<List<StoredSource>> ListObjectsAsync(
        string bucket,
        string prefix,
        CancellationToken ct
    )
    {
        var sources = new List<StoredSource>();
        await foreach (var entry in stores.BucketOf(bucket).ListAsync(prefix, ct))
        {
            // Tools create such an object to show a folder.
            if (entry.Length > 0 || !entry.Name.EndsWith('/'))
            {
                sources.Add(new(entry.Name, entry.Version) { Bucket = bucket });
                PartWriter.CheckSources(_count + sources.Count);
            }
        }

        sources.Sort(static (one, other) => string.CompareOrdinal(one.Key, other.Key));
        return sources.Count > 0
            ? sources
            : throw Missing(
                $"No object in the bucket '{bucket}' begins with '{prefix}'. Check the prefix."
            );
    }

    private async ValueTask<List<StoredSource>> ListResultAsync(
        string function,
        string name,
        CancellationToken ct
    )
    {
        var runs = await openRuns(function, ct);
        var run =
            (await runs.ReadAsync(name, ct)).Run
            ?? throw Missing($"'{function}' has no run '{name}', or the run is no longer kept.");
        run.DemandResult();

        var sources = new List<StoredSource>();
        var bytes = 0L;
        for (var number = 0; number < run.Steps[^1].Total; number++)
        {
            var key = run.ResultKeyOf(number);
            using var value = await runs.Keys.OpenBlobReadAsync(KvKey.FromString(key), ct);
            if (value is not { Length: > 0 })
            {
                continue;
            }

            var source = runs.Pin(key, value) with { Name = name, IsResult = true };
            if (
                run.Fingerprints is not { } all
                || StoredSource.VersionOf(all[number]) == source.Version
            )
            {
                sources.Add(source);
                bytes += value.Length;
            }
        }

        return bytes == run.ResultBytes
            ? sources
            : throw new InvocationRefusedException(
                InvocationStatus.Conflict,
                $"The result of the run '{name}' was changed or deleted. Start that run again."
            );
    }
}
