using System.Globalization;
using System.Text;
using Waverless.Experiments.Words;

namespace Waverless.Experiments.Workloads;

/// <summary>
/// A workload that counts words. The input is split into slices, and each slice is stored under its
/// own key. Each of these writes triggers a function that counts the words in the slice.
/// </summary>
internal static class WordCount
{
    public const string Slices = "slice_{}";
    public const string Counts = "counted_{}";

    private const string SlicePrefix = "slice_";
    private const string CountPrefix = "counted_";

    /// <summary>Length of a slice, the same as in the WebAssembly version.</summary>
    private const int SliceBytes = 512 << 10;

    /// <summary>
    /// Splits the input into slices and stores each slice. Returns the number of slices.
    /// </summary>
    public static async ValueTask<string> SplitAsync(ReadOnlyMemory<byte> text, IKeys keys)
    {
        var count = 0;
        while (!text.IsEmpty)
        {
            var length = NextSliceLength(text.Span);
            await keys.SetAsync($"{SlicePrefix}{count++}", text[..length]);
            text = text[length..];
        }

        return count.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Counts the words of a slice, stores the counts and deletes the slice.</summary>
    public static async ValueTask CountAsync(string slice, IKeys keys)
    {
        if (await keys.GetAsync(slice) is not { } text)
        {
            return;
        }

        var words = new WordCounter();
        words.Count(text.Span);
        var counts = new StringBuilder();
        foreach (var (word, count) in words.Top(int.MaxValue))
        {
            counts.Append(word).Append(' ').Append(count).Append('\n');
        }

        await keys.SetAsync(
            CountPrefix + slice[SlicePrefix.Length..],
            Encoding.ASCII.GetBytes(counts.ToString())
        );
        await keys.DeleteAsync(slice);
    }

    /// <summary>
    /// Returns the length of the next slice, which ends after a complete word if possible.
    /// </summary>
    private static int NextSliceLength(ReadOnlySpan<byte> text)
    {
        if (text.Length <= SliceBytes)
        {
            return text.Length;
        }

        var end = text[..SliceBytes].LastIndexOfAnyExceptInRange((byte)'A', (byte)'z') + 1;
        return end > 0 ? end : SliceBytes;
    }
}
