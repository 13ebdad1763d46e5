using System.Text;
using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>Finds the <see cref="RecordKind"/> of a system key.</summary>
internal static class RecordKinds
{
    /// <summary>Returns null if no kind declares the key.</summary>
    public static RecordKind? KindOf(this Plugins plugins, ReadOnlySpan<byte> key)
    {
        foreach (var kind in plugins.Of<RecordKind>())
        {
            if (key.StartsWith(kind.Prefix.Span))
            {
                return kind;
            }
        }

        return null;
    }

    /// <summary>Returns the part of a system key before its first slash.</summary>
    public static string NameOf(ReadOnlySpan<byte> key) =>
        Encoding.UTF8.GetString(key[..Math.Max(0, key.IndexOf((byte)'/'))]);
}
