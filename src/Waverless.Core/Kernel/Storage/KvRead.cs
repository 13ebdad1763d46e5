namespace Waverless.Kv;

/// <summary>
/// Result of reading one key. The value itself is written to the caller's buffer.
/// </summary>
/// <param name="Found">Whether the key is present. If not, the buffer is unchanged.</param>
/// <param name="Number">
/// Revision number of the commit that wrote the value. 0 if the key is absent.
/// </param>
/// <param name="Length">Number of bytes that were written to the buffer.</param>
/// <param name="DeadlineMs">
/// Store time at which the value expires, in Unix milliseconds. 0 if it does not expire.
/// </param>
public readonly record struct KvRead(bool Found, ulong Number, int Length, long DeadlineMs = 0)
{
    /// <summary>The result for an absent key.</summary>
    public static KvRead Absent => default;
}
