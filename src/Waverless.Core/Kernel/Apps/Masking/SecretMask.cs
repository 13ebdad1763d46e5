using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;

namespace Waverless.Apps;

/// <summary>Masks the values of an app's secrets in the output of its functions. Thread-safe.</summary>
/// <remarks>Fragments are masked too, because output is split into lines and shortened before.</remarks>
internal sealed class SecretMask
{
    /// <summary>Values of one secret that stay masked. A reused instance can keep an old value.</summary>
    public const int ValuesMax = 8;

    /// <summary>Shorter values would match unrelated text.</summary>
    private const int LengthMin = 4;
    private const int FragmentLength = 12;

    private readonly Dictionary<string, string[]> _values = [];
    private volatile Fragments? _fragments;

    /// <summary>Adds a value. Must be called before a function receives the value.</summary>
    public void Add(string name, string value)
    {
        lock (_values)
        {
            var known = _values.GetValueOrDefault(name, []);
            if (!known.Contains(value))
            {
                _values[name] = [.. known.TakeLast(ValuesMax - 1), value];
                _fragments = null;
            }
        }
    }

    /// <summary>Returns the same string if it contains no secret.</summary>
    public string Apply(string text)
    {
        var fragments = _fragments ?? Build();
        var exact = fragments.All.GetAlternateLookup<ReadOnlySpan<char>>();
        StringBuilder? masked = null;
        var end = 0;
        for (
            var at = 0;
            text.AsSpan(at).IndexOfAny(fragments.Search) is >= 0 and var distance;
            at++
        )
        {
            at += distance;
            if (masked is null || at > end)
            {
                (masked ??= new()).Append(text, end, at - end).Append(SensitiveFields.Mask);
            }

            var length = Math.Min(FragmentLength, text.Length - at);
            while (!exact.Contains(text.AsSpan(at, length)))
            {
                length--;
            }

            end = Math.Max(end, at + length);
        }

        return masked?.Append(text.AsSpan(end)).ToString() ?? text;
    }

    /// <summary>Returns the masked form of UTF-8 text. Null if the text contains no secret.</summary>
    public byte[]? Apply(in ReadOnlySequence<byte> utf8)
    {
        var text = Encoding.UTF8.GetString(utf8);
        return Apply(text) is var masked && masked != text ? Encoding.UTF8.GetBytes(masked) : null;
    }

    private Fragments Build()
    {
        lock (_values)
        {
            var all = new HashSet<string>(StringComparer.Ordinal);
            foreach (
                var text in _values
                    .Values.SelectMany(static values => values)
                    .SelectMany(SpellingsOf)
            )
            {
                var length = Math.Clamp(text.Length, LengthMin, FragmentLength);
                for (var at = 0; at + length <= text.Length; at++)
                {
                    all.Add(text.Substring(at, length));
                }
            }

            return _fragments = new(all, SearchValues.Create([.. all], StringComparison.Ordinal));
        }
    }

    private static string[] SpellingsOf(string value) =>
        value.Length < LengthMin
            ? []
            :
            [
                value,
                .. value.Split('\n', StringSplitOptions.TrimEntries),
                JavaScriptEncoder.Default.Encode(value),
                JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(value),
                Uri.EscapeDataString(value),
                Convert.ToBase64String(Encoding.UTF8.GetBytes(value)),
            ];

    private sealed record Fragments(HashSet<string> All, SearchValues<string> Search);
}
