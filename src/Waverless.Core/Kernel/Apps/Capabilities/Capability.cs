using System.Collections.Immutable;
using System.Text;

namespace Waverless.Apps;

/// <summary>
/// A function's permission to access the keys that match one pattern. Access to another app's keys
/// is limited to the keys and operations that the owning app shares.
/// </summary>
internal sealed class Capability(KeyPatternGrant grant, ImmutableArray<AppShare> shares)
{
    private readonly byte[] _app = Encoding.ASCII.GetBytes(grant.Pattern.App ?? "");

    public KeyPatternGrant Grant { get; } = grant;

    /// <summary>Operations that are allowed for at least one key of the pattern.</summary>
    public KeyOperations AllowedForSome { get; } =
        grant.Pattern.App is null
            ? grant.Operations
            : shares.Aggregate(KeyOperations.None, (all, share) => all | share.Operations)
                & grant.Operations;

    /// <summary>
    /// Returns whether the pattern covers keys of the given app. An empty name stands for the
    /// function's own app.
    /// </summary>
    public bool IsOf(ReadOnlySpan<byte> other) => other.SequenceEqual(_app);

    /// <summary>
    /// Returns the operations that this permission allows for a key. The caller must first check
    /// that the key and the key pattern belong to the same app.
    /// </summary>
    public KeyOperations AllowedFor(ReadOnlySpan<byte> key)
    {
        if (!Grant.Pattern.Matches(key))
        {
            return KeyOperations.None;
        }

        return _app.Length == 0 ? Grant.Operations : Grant.Operations & SharedFor(key);
    }

    private KeyOperations SharedFor(ReadOnlySpan<byte> key)
    {
        var shared = KeyOperations.None;
        foreach (var share in shares)
        {
            if (share.Pattern.Matches(key))
            {
                shared |= share.Operations;
            }
        }

        return shared;
    }
}
