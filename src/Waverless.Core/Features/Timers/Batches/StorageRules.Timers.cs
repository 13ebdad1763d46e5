using Waverless.Timers;

namespace Waverless.Kv;

public static partial class StorageRules
{
    /// <summary>Returns whether a key counts as a timer for <see cref="CommitTag.DeferredMax"/>.</summary>
    public static bool IsTimer(KeyArea area, ReadOnlySpan<byte> key) =>
        area == KeyArea.System && TimerKeys.IsTimer(key);
}
