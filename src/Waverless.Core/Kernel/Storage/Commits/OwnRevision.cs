namespace Waverless.Kv;

/// <summary>The numbers that a transaction reads in place of the revisions of its own writes.</summary>
internal static class OwnRevision
{
    /// <summary>Above all revisions of the store, and still exact as a floating-point number.</summary>
    public const ulong First = 1UL << 52;

    /// <summary>Returns the revision in the store, which is 0 for an own write.</summary>
    public static ulong Stored(ulong number) => number < First ? number : 0;
}
