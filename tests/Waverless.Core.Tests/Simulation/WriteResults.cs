using Waverless.Kv;

namespace Waverless.Simulation;

internal static class WriteResults
{
    /// <summary>Returns the result of a single write, which throws if it is refused.</summary>
    public static async Task<CommitResult> OrRefusalAsync(this ValueTask<CommitResult> write)
    {
        try
        {
            return await write;
        }
        catch (KvWriteException refusal)
        {
            return refusal.Result;
        }
    }
}
