namespace Waverless.Storage;

/// <summary>
/// Health of a storage engine, which determines whether it accepts writes. Reads work in every
/// state.
/// </summary>
internal enum StorageHealth
{
    /// <summary>The engine accepts writes.</summary>
    Serving,

    /// <summary>
    /// The disk is full and new writes are rejected. The engine accepts writes again a few seconds
    /// after there is room for a write buffer
    /// (<see cref="RocksDbStorageOptions.WriteBufferBytes"/>).
    /// </summary>
    Full,

    /// <summary>The disk failed. The engine accepts no writes until it is opened again.</summary>
    Stopped,
}
