namespace Waverless.Transport.Identity;

/// <summary>
/// Provides the identity that a node uses for new connections. A renewed certificate applies to
/// later connections, and existing connections stay open. Thread-safe.
/// </summary>
internal interface INodeIdentitySource
{
    /// <summary>Current identity. Its node and cluster never change.</summary>
    NodeIdentity Current { get; }
}
