namespace Waverless.Transport.Joining;

/// <summary>Reasons why a node could not join the cluster.</summary>
internal enum JoinError
{
    /// <summary>No node accepts join requests at the address. The token is still valid.</summary>
    Unreachable,

    /// <summary>The token does not exist in the cluster, or its secret is wrong.</summary>
    WrongToken,

    /// <summary>The token has expired.</summary>
    ExpiredToken,

    /// <summary>Another node has already used the token.</summary>
    UsedToken,

    /// <summary>The response did not come from the token's cluster. No secret was sent.</summary>
    NotTrusted,

    /// <summary>
    /// The cluster has issued the maximum number of tokens. It issues new ones after some have
    /// expired.
    /// </summary>
    TooManyTokens,
}
