using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Splitting;

/// <summary>The result of <see cref="PartLoader"/>.</summary>
/// <param name="Bytes">The part as its function receives it.</param>
/// <param name="Error">Why the part is lost, so that its run must fail. Null if it was loaded.</param>
internal readonly record struct LoadedPart(ReadOnlyMemory<byte> Bytes, string? Error = null);

/// <summary>Loads the part of a task, any number of times until the run ends.</summary>
internal static class PartLoader
{
    /// <summary>Loads the part of a task that has <see cref="StageTask.Part"/>.</summary>
    /// <exception cref="InvocationRefusedException">The part is unavailable at the moment.</exception>
    /// <exception cref="StorageException">The store has failed.</exception>
    public static ValueTask<LoadedPart> LoadAsync(
        InvocationHost host,
        StageTask task,
        CancellationToken ct
    ) => LoadAsync(task, host.Run.Function.Plan.Find<InputStores>()!, host.OpenBlobReadAsync, ct);

    /// <summary>Loads a part with a function that opens the keys of its run.</summary>
    public static async ValueTask<LoadedPart> LoadAsync(
        StageTask task,
        InputStores stores,
        Func<KvKey, CancellationToken, ValueTask<KvBlobReader?>> open,
        CancellationToken ct
    )
    {
        var place = task.Part!;
        var length = (int)task.Bytes;

        // The last record can need a line feed. A function can keep the array, so it is not pooled.
        var buffer = GC.AllocateUninitializedArray<byte>(length + 1);
        var header = place.Header ?? [];
        header.CopyTo(buffer, 0);
        var records = buffer.AsMemory(header.Length..length);
        try
        {
            await using var content = place.Stored is { } stored
                ? (await stores.OpenAsync(stored, place.Start, records.Length, ct)).Content
                : (await open(PartPlace.KeyOf(task), ct))?.AsStream();
            if (content is null)
            {
                // If the blob is missing because the run is ending, the coordinator ignores the error.
                return new(default, "The store no longer has the part. Start the run again.");
            }

            if (await content.FillAsync(records, ct) < records.Length)
            {
                throw new EndOfStreamException();
            }
        }
        catch (InvocationRefusedException lost)
            when (place.Stored is not null && !lost.IsTemporary())
        {
            return new(default, lost.Message);
        }
        catch (IOException failure)
        {
            throw InputStores.Interrupted(failure);
        }

        return new(buffer.AsMemory(0, LineEnds.Normalize(buffer, length, place)));
    }
}
