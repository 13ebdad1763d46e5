namespace Waverless.Kv;

internal static class RecordWrites
{
    /// <summary>Writes a record with its expiry time.</summary>
    public static void Put(this Commit commit, KeyArea area, KvEntry entry)
    {
        if (entry.DeadlineMs == 0)
        {
            commit.Put(entry.Key.Span, entry.Value.Span, area);
        }
        else
        {
            commit.PutUntil(entry.Key.Span, entry.Value.Span, entry.DeadlineMs, area);
        }
    }
}
