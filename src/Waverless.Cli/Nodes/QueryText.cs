using System.Globalization;
using System.Text;

namespace Waverless.Cli.Nodes;

/// <summary>The query string of a request. Immutable.</summary>
internal sealed class QueryText
{
    private readonly string _text;

    private QueryText(string text) => _text = text;

    public static QueryText None { get; } = new("");

    /// <summary>
    /// Creates a query string from parameters. Parameters without a value are omitted.
    /// </summary>
    public static QueryText Of(params ReadOnlySpan<(string Name, object? Value)> arguments)
    {
        var text = new StringBuilder();
        foreach (var (name, value) in arguments)
        {
            var written = value switch
            {
                null => null,
                bool flag => flag ? "true" : "false",
                _ => Convert.ToString(value, CultureInfo.InvariantCulture),
            };
            if (written is not null)
            {
                text.Append(text.Length == 0 ? '?' : '&')
                    .Append(name)
                    .Append('=')
                    .Append(Uri.EscapeDataString(written));
            }
        }

        return new QueryText(text.ToString());
    }

    public QueryText With(string name, string value) =>
        new($"{_text}{(_text.Length == 0 ? '?' : '&')}{name}={Uri.EscapeDataString(value)}");

    /// <summary>
    /// Returns the query string with its question mark. Empty if there are no parameters.
    /// </summary>
    public override string ToString() => _text;
}
