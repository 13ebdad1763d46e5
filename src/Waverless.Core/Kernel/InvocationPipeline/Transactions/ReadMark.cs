using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>
/// The state of a key that a transaction has read. The commit requires this state to be unchanged.
/// </summary>
/// <param name="Kind">Kind of the state.</param>
/// <param name="Revision">Revision number of the value. 0 if the revision does not matter.</param>
internal readonly record struct ReadMark(ReadKind Kind, ulong Revision)
{
    /// <summary>Creates a <see cref="ReadMark"/> from the result of reading a key.</summary>
    public static ReadMark OfRead(bool found, ulong number) =>
        found ? new ReadMark(ReadKind.Revision, number) : new ReadMark(ReadKind.Absent, 0);

    /// <summary>Makes a commit conditional on one key still being in this state.</summary>
    public void AppendTo(Commit commit, KvKey key)
    {
        switch (Kind)
        {
            case ReadKind.Revision:
                commit.RequireRevision(key.Span, Revision);
                break;
            case ReadKind.Absent:
                commit.RequireAbsent(key.Span);
                break;
            default:
                commit.RequirePresent(key.Span);
                break;
        }
    }
}

/// <summary>Kind of a <see cref="ReadMark"/>.</summary>
internal enum ReadKind
{
    /// <summary>The key has a value. The value's revision does not matter.</summary>
    Present,

    /// <summary>The key has no value.</summary>
    Absent,

    /// <summary>The key has the value of a specific revision.</summary>
    Revision,
}
