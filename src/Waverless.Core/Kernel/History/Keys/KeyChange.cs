using Waverless.Kv;

namespace Waverless.History;

/// <summary>One change of a key in the change log.</summary>
/// <param name="Number">Revision number of the commit.</param>
/// <param name="TimeMs">Time of the commit, in Unix milliseconds of the store's clock.</param>
/// <param name="Kind">Kind of the change.</param>
/// <param name="Value">
/// The new value. Null if the key was deleted or if the value is too long for the change log.
/// </param>
internal sealed record KeyChange(ulong Number, long TimeMs, KvChangeKind Kind, byte[]? Value)
{
    /// <summary>
    /// Invocation that made the change. Null if host code made the change or if the invocation is
    /// unknown.
    /// </summary>
    public CommitWriter? Writer { get; init; }

    /// <summary>Expiry time of the value in Unix milliseconds. 0 if none is known.</summary>
    public long DeadlineMs { get; init; }
}
