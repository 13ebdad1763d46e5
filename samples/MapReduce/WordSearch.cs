using Waverless.Kv;
using Waverless.Splitting;

namespace MapReduceSample;

/// <summary>Reads an index that a run has built.</summary>
internal static class WordSearch
{
    /// <summary>Returns the ids of the documents that contain a word.</summary>
    public static async Task<IResult> FindAsync(
        string index,
        string run,
        string word,
        ISplitRuns runs,
        IServiceProvider services
    )
    {
        if (
            await runs.GetAsync($"{index}/map", run) is not { State: SplitRunState.Succeeded } built
        )
        {
            return Results.NotFound();
        }

        var share = await services
            .GetRequiredKeyedService<IKvStore>(index)
            .GetTextAsync(built.OutputOf(word));
        var line = share
            ?.Split('\n')
            .FirstOrDefault(line => line.StartsWith($"{word}\t", StringComparison.Ordinal));
        return Results.Text(line?[(word.Length + 1)..] ?? "");
    }
}
