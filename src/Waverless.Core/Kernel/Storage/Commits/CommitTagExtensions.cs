namespace Waverless.Kv;

/// <summary>Extension methods for <see cref="CommitTag"/>.</summary>
internal static class CommitTagExtensions
{
    /// <summary>Returns whether the operation is a condition.</summary>
    public static bool IsCondition(this CommitTag tag) =>
        tag is <= CommitTag.RequireRangeUnchanged or CommitTag.RequireEvent;

    /// <summary>Returns whether the operation changes a key.</summary>
    public static bool IsMutation(this CommitTag tag) =>
        tag is >= CommitTag.Put and <= CommitTag.Expire;

    /// <summary>
    /// Returns whether the operation refers to a key and therefore has a <see cref="KeyArea"/>.
    /// </summary>
    public static bool HasArea(this CommitTag tag) =>
        tag <= CommitTag.Expire
        && tag
            is not (
                CommitTag.Quota
                or CommitTag.TenantQuota
                or CommitTag.RecordQuota
                or CommitTag.RequireOpen
                or CommitTag.DeferredMax
                or CommitTag.RequireEvent
                or CommitTag.Writer
                or CommitTag.Relocate
            );

    /// <summary>Returns whether the operation writes a value.</summary>
    public static bool IsPut(this CommitTag tag) =>
        tag is CommitTag.Put or CommitTag.PutUntil or CommitTag.PutFor;
}
