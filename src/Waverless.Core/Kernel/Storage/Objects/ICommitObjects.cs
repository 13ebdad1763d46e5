namespace Waverless.Kv;

/// <summary>The objects that an engine has written for a commit, and those that the commit frees.</summary>
internal interface ICommitObjects
{
    /// <summary>Returns the reference to store in place of a chunk. Null to store the chunk.</summary>
    byte[]? FindReference(ReadOnlySpan<byte> chunkKey);

    /// <summary>Called when the commit removes a reference to a file.</summary>
    /// <param name="reference">The encoded reference.</param>
    /// <param name="owner">The key of the blob. Empty if it is unknown.</param>
    void OnFreed(ReadOnlySpan<byte> reference, byte[] owner);
}
