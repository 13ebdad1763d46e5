using System.Text;

namespace Waverless.Kv;

/// <summary>
/// A key with a length of 1 to <see cref="KvLimits.KeyBytesMax"/> bytes. By convention, keys are
/// UTF-8 text. Keys are ordered by their bytes. A <c>KvKey</c> does not copy its bytes, so the
/// caller must not change them until the call that uses the key has completed.
/// </summary>
/// <param name="utf8">The bytes of the key.</param>
public readonly struct KvKey(ReadOnlyMemory<byte> utf8) : IEquatable<KvKey>
{
    /// <summary>The bytes of the key.</summary>
    public ReadOnlyMemory<byte> Utf8 { get; } = utf8;

    /// <summary>The bytes of the key.</summary>
    public ReadOnlySpan<byte> Span => Utf8.Span;

    /// <summary>Converts text to a key in UTF-8.</summary>
    /// <param name="key">Text of the key.</param>
    public static implicit operator KvKey(string key) => new(Encoding.UTF8.GetBytes(key));

    /// <summary>Converts text to a key in UTF-8.</summary>
    /// <param name="key">Text of the key.</param>
    public static KvKey FromString(string key) => key;

    /// <inheritdoc/>
    public bool Equals(KvKey other) => Span.SequenceEqual(other.Span);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is KvKey other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        HashCode hash = default;
        hash.AddBytes(Span);
        return hash.ToHashCode();
    }

    /// <summary>Returns whether both keys have the same bytes.</summary>
    /// <param name="left">A key.</param>
    /// <param name="right">Another key.</param>
    public static bool operator ==(KvKey left, KvKey right) => left.Equals(right);

    /// <summary>Returns whether the keys differ.</summary>
    /// <param name="left">A key.</param>
    /// <param name="right">Another key.</param>
    public static bool operator !=(KvKey left, KvKey right) => !left.Equals(right);

    /// <summary>
    /// Returns the key as text. Bytes that are not valid UTF-8 are replaced by U+FFFD.
    /// </summary>
    public override string ToString() => Encoding.UTF8.GetString(Span);
}
