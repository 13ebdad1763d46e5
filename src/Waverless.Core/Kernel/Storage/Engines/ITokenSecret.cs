using System.ComponentModel;

namespace Waverless.Kv;

/// <summary>
/// A storage engine whose data contains a secret, which protects continuation tokens against
/// forgery. The secret remains the same after a restart. Restoring a backup creates a new one.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ITokenSecret
{
    /// <summary>The secret, 32 random bytes.</summary>
    ReadOnlyMemory<byte> TokenSecret { get; }
}
