using Waverless.Cluster.Messages.Wire;
using Waverless.Messaging;

namespace Waverless.Cluster.Peers;

/// <summary>The outcome of a request to another node. Exactly one property is not null.</summary>
/// <typeparam name="T">The type of the expected reply.</typeparam>
internal readonly struct PeerResponse<T>
    where T : class
{
    /// <summary>The reply to the request.</summary>
    public T? Reply { get; init; }

    /// <summary>
    /// The reason why the other node refused the request. The request had no effect.
    /// </summary>
    public Refusal? Refusal { get; init; }

    /// <summary>The error of the other node's store.</summary>
    public StorageFailure? Failure { get; init; }

    /// <summary>The connection error that prevented a reply.</summary>
    public TransportError? Error { get; init; }
}
