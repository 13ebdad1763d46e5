using System.Buffers;
using System.Text;

namespace Waverless.Apps;

/// <summary>Replaces sensitive values in query strings and forms.</summary>
internal static class QueryMask
{
    /// <summary>Returns the query string without sensitive values.</summary>
    public static string Apply(SensitiveFields fields, string query, ICollection<string> found)
    {
        if (IsSensitiveJson(fields, Decode(query), found))
        {
            return SensitiveFields.Mask;
        }

        var parts = query.Split('&');
        for (var i = 0; i < parts.Length; i++)
        {
            var equals = parts[i].IndexOf('=', StringComparison.Ordinal);
            var value = Decode(parts[i][(equals + 1)..]);
            var isNamed = equals >= 0 && fields.Contains(Decode(parts[i][..equals]));
            if (isNamed)
            {
                found.Add(value);
            }

            if (isNamed || IsSensitiveJson(fields, value, found))
            {
                parts[i] = parts[i][..(equals + 1)] + SensitiveFields.Mask;
            }
        }

        return string.Join('&', parts);
    }

    public static MaskedPayload Apply(
        SensitiveFields fields,
        ReadOnlySequence<byte> form,
        ICollection<string> found,
        int bytesMax
    )
    {
        var text = Encoding.UTF8.GetString(form.Slice(0, Math.Min(form.Length, bytesMax)));
        var masked = Apply(fields, text, found);
        var bytes = Encoding.UTF8.GetBytes(masked);
        return new MaskedPayload(bytes, masked == text && bytes.Length == form.Length);
    }

    public static string Decode(string text) => Uri.UnescapeDataString(text.Replace('+', ' '));

    /// <summary>Returns whether a text begins like JSON and cannot be shown unchanged.</summary>
    private static bool IsSensitiveJson(
        SensitiveFields fields,
        string text,
        ICollection<string> found
    ) =>
        text.AsSpan().TrimStart() is ['{' or '[', ..]
        && !fields.Apply(new(Encoding.UTF8.GetBytes(text)), null, found, int.MaxValue).IsComplete;
}
