using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>When an entity and its index entries expire. The default value means never.</summary>
/// <param name="Lifetime">Time from the commit. Null if the write names none.</param>
/// <param name="DeadlineMs">Expiry time in Unix milliseconds that applies without a lifetime, or 0.</param>
internal readonly record struct EntityExpiry(TimeSpan? Lifetime, long DeadlineMs = 0)
{
    public void Set(KvBatch batch, KvKey key, ReadOnlySpan<byte> json)
    {
        if (Lifetime is { } span && span != Timeout.InfiniteTimeSpan)
        {
            batch.Set(key, json, span);
        }
        else if (Lifetime is null && DeadlineMs != 0)
        {
            batch.Commit.PutUntil(key.Span, json, DeadlineMs);
        }
        else
        {
            batch.Set(key, json);
        }
    }
}
