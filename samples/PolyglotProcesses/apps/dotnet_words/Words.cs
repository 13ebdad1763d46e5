using Waverless.Functions;

namespace DotnetWords;

/// <summary>Counts the words of a text in slices, each of which triggers a function.</summary>
internal static class Words
{
    private const int SliceChars = 64 << 10;

    private static readonly TimeSpan _kept = TimeSpan.FromDays(1);

    /// <summary>Splits a text into slices, and returns the id of the run.</summary>
    public static async Task<string> WordCountAsync(FunctionCall call, CancellationToken ct)
    {
        var run = Guid.NewGuid().ToString();
        var texts = Tally.Cut(call.Text, SliceChars).ToList();
        var slices = new KvBatch().Set($"parts_{run}", $"{texts.Count}", _kept);
        foreach (var (number, slice) in texts.Index())
        {
            slices.Set($"slice_{run}_{number}", slice);
        }

        await call.CommitAsync(slices, ct);
        return run;
    }

    /// <summary>Triggered by a slice: counts its words, and replaces it by the counts.</summary>
    public static async Task CountSliceAsync(FunctionCall call, CancellationToken ct)
    {
        if (await call.GetAsync(call.Key, ct) is not { } slice)
        {
            return;
        }

        var counts = Payload.FromJson(Tally.Count(slice.Text), CountsJson.Default.Counts);
        var counted = call.Key.ToString().Replace("slice_", "counted_", StringComparison.Ordinal);
        var batch = new KvBatch()
            .Set(counted, counts, _kept)
            .DeleteIfRevision(call.Key, slice.Revision);
        await call.CommitAsync(batch, ct);
    }

    /// <summary>Triggered when all slices of a run are counted: stores the number of words.</summary>
    public static async Task AddUpAsync(FunctionCall call, CancellationToken ct)
    {
        var (run, words) = (call.Key.ToString()["parts_".Length..], 0L);
        await foreach (var entry in call.ScanAsync($"counted_{run}_", ct: ct))
        {
            words += Payload.From(entry.Value).ReadJson(CountsJson.Default.Counts).Values.Sum();
        }

        await call.CommitAsync(new KvBatch().Set($"total_{run}", $"{words}", _kept), ct);
    }

    /// <summary>Returns the number of words of a run. Empty until all slices are counted.</summary>
    public static async Task<string> TotalAsync(FunctionCall call, CancellationToken ct) =>
        (await call.GetAsync($"total_{call.Text}", ct))?.Text ?? "";

    /// <summary>Adds up the counts of a run so far.</summary>
    public static async Task<Payload> ResultAsync(FunctionCall call, CancellationToken ct)
    {
        var total = new Counts();
        await foreach (var entry in call.ScanAsync($"counted_{call.Text}_", ct: ct))
        {
            var counts = Payload.From(entry.Value).ReadJson(CountsJson.Default.Counts);
            foreach (var (word, count) in counts)
            {
                total[word] = total.GetValueOrDefault(word) + count;
            }
        }

        return Payload.FromJson(total, CountsJson.Default.Counts);
    }
}
