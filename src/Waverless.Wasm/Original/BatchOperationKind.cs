namespace Waverless.Wasm.Original;

/// <summary>Operation codes of the original Waverless ABI.</summary>
internal enum BatchOperationKind
{
    Set = 1,
    Get = 2,
    Lock = 3,
    Delete = 4,

    /// <summary>
    /// Releases a lock. The guest encodes this operation as a lock operation that contains a lock id.
    /// </summary>
    Unlock = 5,
}
