using System.Text;

namespace Waverless.Apps;

/// <summary>
/// Formats keys, which can contain any bytes, as readable text for error and log messages.
/// </summary>
internal static class KeyText
{
    private const int ShownMax = 80;

    /// <summary>
    /// Returns the key in quotes. Control characters are replaced, and only the first 80 bytes are
    /// included.
    /// </summary>
    public static string Format(ReadOnlySpan<byte> key)
    {
        var text = Encoding.UTF8.GetString(key[..Math.Min(key.Length, ShownMax)]);
        var shown = new StringBuilder("'", text.Length + 5);
        foreach (var c in text)
        {
            shown.Append(char.IsControl(c) ? '\uFFFD' : c);
        }

        return shown.Append(key.Length > ShownMax ? "...'" : "'").ToString();
    }
}
