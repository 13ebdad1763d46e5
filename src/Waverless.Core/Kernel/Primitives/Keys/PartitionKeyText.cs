using System.Buffers;
using System.Text;

namespace Waverless.Kv;

/// <summary>Converts partition keys to the form in which the node compares and stores them.</summary>
/// <remarks>
/// The normal form is the text that the value has in the key of an entity, so it matches <c>{}</c>.
/// </remarks>
internal static class PartitionKeyText
{
    private static readonly SearchValues<char> Plain = SearchValues.Create(
        "-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    /// <summary>Returns the normal form of a key. A key in normal form stays unchanged.</summary>
    public static string Normalize(string key) => IsNormal(key) ? key : Encode(key);

    /// <summary>
    /// Returns the normal form of a key from a user or a request. Different keys have different results,
    /// even if one key looks like the normal form of the other.
    /// </summary>
    public static string Encode(string key)
    {
        if (IsPlain(key))
        {
            return key;
        }

        var buffer = new KeyBuffer();
        KeyPart.Write(buffer, key);
        return Encoding.ASCII.GetString(buffer.Written);
    }

    /// <summary>Returns a key as the user wrote it. A truncated key stays in normal form.</summary>
    public static string Display(string key) =>
        IsPlain(key) ? key : KeyPart.Read(Encoding.UTF8.GetBytes(key)) ?? key;

    /// <summary>Returns whether a key in normal form is truncated.</summary>
    public static bool IsTruncated(string? key) =>
        key is ['-', '-', ..] and { Length: > KeyPart.HashDigits }
        && KeyPart.Read(Encoding.UTF8.GetBytes(key)) is null;

    private static bool IsPlain(string key) =>
        IsNormal(key) && !key.StartsWith("--", StringComparison.Ordinal);

    private static bool IsNormal(string key) =>
        key.Length is > 0 and <= KeyPart.BytesMax && !key.AsSpan().ContainsAnyExcept(Plain);
}
