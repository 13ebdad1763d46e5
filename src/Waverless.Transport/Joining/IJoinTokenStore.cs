namespace Waverless.Transport.Joining;

/// <summary>
/// Stores issued join tokens. Used tokens are also kept until they expire. Thread-safe.
/// </summary>
internal interface IJoinTokenStore
{
    /// <summary>Adds a token. Returns false if the store is full.</summary>
    /// <param name="token">Token to add.</param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask<bool> TryAddAsync(JoinTokenRecord token, CancellationToken ct);

    /// <summary>Returns a token. Null if the store has no token with this id.</summary>
    /// <param name="id">Id of the token.</param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask<JoinTokenRecord?> FindAsync(string id, CancellationToken ct);

    /// <summary>
    /// Marks a token as used by a joining node. Only one node can use a token. That node can repeat the
    /// call, for example if the response was lost. Returns false for any other node.
    /// </summary>
    /// <param name="id">Id of the token.</param>
    /// <param name="user">
    /// The joining node, identified by the SHA-256 hash of its public key in hexadecimal digits.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    ValueTask<bool> TryTakeAsync(string id, string user, CancellationToken ct);
}
