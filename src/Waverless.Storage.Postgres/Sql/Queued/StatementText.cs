using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>The SQL of a queued statement.</summary>
internal sealed partial class StatementText(string sql)
{
    // PostgreSQL allows this character nowhere in a statement.
    private const string Mark = "\0";

    private static readonly ConditionalWeakTable<string, StatementText> Formats = [];

    public string Sql => sql;

    /// <summary>Whether the names of parameters have no meaning.</summary>
    public bool IsInterpolated { get; private init; }

    /// <summary>Whether this is one statement for rows, which cannot end its transaction.</summary>
    public bool CanShare { get; } = ChangesRows().IsMatch(sql);

    /// <summary>Replaces the interpolated values with positional parameters.</summary>
    public static StatementText Of(FormattableString sql) =>
        Formats.GetOrAdd(sql.Format, Parse, sql.ArgumentCount);

    private static StatementText Parse(string sql, int count)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(sql);
        object[] places = [.. Enumerable.Range(1, count).Select(number => new Place(number, sql))];
        var marked = string.Format(CultureInfo.InvariantCulture, sql, places);
        return Quoted()
            .Matches(marked)
            .Any(one => one.Value.Contains(Mark, StringComparison.Ordinal))
            ? throw new ArgumentException(
                $"The statement \"{sql}\" has a value in quotes or in a comment. Values become "
                    + "parameters, so remove the quotes. For a name that varies, use AddRaw.",
                nameof(sql)
            )
            : new(marked.Replace(Mark, "$", StringComparison.Ordinal)) { IsInterpolated = true };
    }

    [GeneratedRegex(
        @"\A(\s|--[^\r\n]*[\r\n])*(insert|update|delete|merge|with)\b(?!.*?(pg_notify|_advisory_|;\s*\S))",
        RegexOptions.IgnoreCase | RegexOptions.Singleline,
        ""
    )]
    private static partial Regex ChangesRows();

    [GeneratedRegex(
        """
            \b[eE]'(?:[^'\\]|\\.|'')*'|'[^']*'|"[^"]*"|--[^\r\n]*|/\*.*?\*/|(?<!\w)(\$\w*\$).*?\1
            """,
        RegexOptions.Singleline
    )]
    private static partial Regex Quoted();

    private sealed class Place(int number, string sql) : IFormattable
    {
        public string ToString(string? format, IFormatProvider? formatProvider) =>
            format is null
                ? $"{Mark}{number}"
                : throw new ArgumentException(
                    $"The statement \"{sql}\" has a value with the format '{format}'. Values become "
                        + "parameters, so convert the value before you pass it."
                );
    }
}
