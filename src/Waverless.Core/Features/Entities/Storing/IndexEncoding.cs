using System.Globalization;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>
/// Describes how an index encodes its values. Stored as a line of the <see cref="IndexState"/>, for
/// example <c>=Color+Price 0=enum 0.Red=0 0.Green=1 1=number</c>.
/// </summary>
/// <remarks>
/// Each fact has a name and a value. Two encodings conflict if a fact has different values, so a new enum
/// member causes no conflict. A program that does not support encodings removes the line when it writes.
/// </remarks>
/// <param name="Index">Name of the index.</param>
/// <param name="Facts">The kind of each property by position, and the numbers of enum members.</param>
/// <param name="IsSampled">
/// Whether the index was stored without an encoding, and only some entries have been checked.
/// </param>
internal sealed record IndexEncoding(string Index, IReadOnlyList<string> Facts, bool IsSampled)
{
    private const string Sampled = "sampled";
    private const string CodeName = "code=";

    /// <summary>The fact about the defaults, names and formulas of the values. Null for none.</summary>
    public string? Code =>
        Facts.FirstOrDefault(fact => fact.StartsWith(CodeName, StringComparison.Ordinal));

    public string Line =>
        field ??= string.Join(
            ' ',
            [$"={Index}", .. Facts, .. IsSampled ? [Sampled] : (string[])[]]
        );

    public static IndexEncoding Of(string index, Type[] types, string? code = null) =>
        new(
            index,
            [.. types.SelectMany(FactsOf), .. code is null ? (string[])[] : [CodeName + code]],
            IsSampled: false
        );

    /// <summary>Returns whether a line of the state is the encoding of an index.</summary>
    public static bool Describes(string line, string index) =>
        line.StartsWith('=')
        && line.AsSpan(1).StartsWith(index, StringComparison.Ordinal)
        && (line.Length == index.Length + 1 || line[index.Length + 1] == ' ');

    public static IndexEncoding Parse(string line)
    {
        var words = line[1..].Split(' ');
        var isSampled = words.Length > 1 && words[^1] == Sampled;
        return new IndexEncoding(words[0], words[1..^(isSampled ? 1 : 0)], isSampled);
    }

    /// <summary>Returns whether this encoding contains all facts of another one.</summary>
    public bool Covers(IndexEncoding other) =>
        Code == other.Code && !other.Facts.Except(Facts).Any();

    /// <summary>Returns the facts of both encodings. Null if the encodings conflict.</summary>
    public IndexEncoding? Merge(IndexEncoding other, bool isSampled)
    {
        var facts = Facts.Union(other.Facts).ToList();
        return
            (Code is null || Code == other.Code)
            && facts.DistinctBy(fact => fact.Split('=')[0]).Count() == facts.Count
            ? new IndexEncoding(Index, facts, isSampled)
            : null;
    }

    private static IEnumerable<string> FactsOf(Type declared, int position)
    {
        var underlying = Nullable.GetUnderlyingType(declared);
        var type = TypedId.Of(declared)?.ValueType ?? underlying ?? declared;
        var kind = Type.GetTypeCode(type) switch
        {
            _ when type.IsEnum => "enum",
            (>= TypeCode.SByte and <= TypeCode.UInt64) or TypeCode.Decimal => "number",
            TypeCode.String => "text",
            _ when type == typeof(StringComparer) => "uppercase",
            _ => type.Name,
        };

        // If the JSON lacks the property, a nullable type is indexed as null and another type as zero.
        yield return $"{position}={kind}{(underlying is null ? "" : "?")}";
        if (type.IsEnum)
        {
            var numbers = Enum.GetValuesAsUnderlyingType(type);
            foreach (var (at, name) in Enum.GetNames(type).Index())
            {
                yield return string.Create(
                    CultureInfo.InvariantCulture,
                    $"{position}.{name}={numbers.GetValue(at)}"
                );
            }
        }
    }
}
