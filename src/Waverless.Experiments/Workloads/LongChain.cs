using System.Globalization;
using System.Text;

namespace Waverless.Experiments.Workloads;

/// <summary>
/// A workload that consists of a chain of calls. Each call sets a key, which triggers the next call.
/// </summary>
internal static class LongChain
{
    public const string Key = "chain_count";

    /// <summary>Number of calls, the same as in the WebAssembly version.</summary>
    public const int Length = 100;

    public static ValueTask BeginAsync(IKeys keys) => SetAsync(keys, 1);

    public static async ValueTask LoopAsync(IKeys keys)
    {
        var text = await keys.GetAsync(Key);
        var count = int.Parse(text!.Value.Span, CultureInfo.InvariantCulture);
        if (count < Length)
        {
            await SetAsync(keys, count + 1);
        }
    }

    private static ValueTask SetAsync(IKeys keys, int count) =>
        keys.SetAsync(Key, Encoding.ASCII.GetBytes(count.ToString(CultureInfo.InvariantCulture)));
}
