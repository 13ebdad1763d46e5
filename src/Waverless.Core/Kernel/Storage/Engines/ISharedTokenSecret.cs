namespace Waverless.Kv;

/// <summary>
/// A storage engine that shares a secret with other engines, so that each accepts the continuation
/// tokens of the others.
/// </summary>
internal interface ISharedTokenSecret
{
    /// <summary>
    /// Returns the shared secret, 32 random bytes. Null if it is not available yet.
    /// </summary>
    ValueTask<ReadOnlyMemory<byte>?> SharedTokenSecretAsync(CancellationToken ct);
}
