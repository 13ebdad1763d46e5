using Waverless.Kv;
using Waverless.Storage.Apply;

namespace Waverless.Storage.Engine;

/// <summary>
/// Finds commits that were timestamped while the clock was wrongly set to a future time. Reads the
/// change log backwards.
/// </summary>
internal static class AheadSearch
{
    /// <summary>
    /// Maximum number of commits that are searched for one with a future timestamp.
    /// </summary>
    private const int ScannedMax = 100_000;

    public static FutureTimes? Find(EngineContext context, Partition partition, long momentMs)
    {
        FutureTimes? found = null;
        var passed = 0;
        using var log = KeyspaceScan.OpenChangeLog(
            context.Keyspace,
            partition.Keys,
            partition.Progress.Floor
        );
        for (var isThere = log.MoveToLast(); isThere; isThere = log.MovePrevious())
        {
            var timeMs = new ChangeRecordReader(log.Value).StoreTimeMs;
            if (timeMs > momentMs)
            {
                found = new FutureTimes(timeMs, Math.Max(timeMs, found?.LastMs ?? 0));
            }
            else if (found is not null || ++passed == ScannedMax)
            {
                break;
            }
        }

        return found;
    }
}
