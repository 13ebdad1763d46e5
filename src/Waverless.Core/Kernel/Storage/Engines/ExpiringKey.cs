using System.ComponentModel;

namespace Waverless.Kv;

/// <summary>An entry in the list of expiring keys. The entry owns its memory.</summary>
/// <param name="Area">Area that contains the key.</param>
/// <param name="Key">The key.</param>
/// <param name="Number">
/// Revision number of the value that expires. The key may have a newer value.
/// </param>
/// <param name="DeadlineMs">Store time at which the value expires, in Unix milliseconds.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ExpiringKey(KeyArea Area, KvKey Key, ulong Number, long DeadlineMs);
