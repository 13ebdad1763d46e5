using System.Globalization;
using System.Text.RegularExpressions;
using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Async;

/// <summary>An atom or a list of a WebAssembly script.</summary>
internal sealed partial record Form(string Text, List<Form> Items)
{
    internal string Head => Items is [var first, ..] ? first.Text : "";

    internal string Unquoted => Text.Trim('"');

    internal static List<Form> Parse(string script)
    {
        Stack<(int Start, List<Form> Items)> open = new([(0, [])]);
        foreach (var token in Tokens().Matches(script).Where(match => match.Groups[1].Success))
        {
            if (token.Value == "(")
            {
                open.Push((token.Index, []));
            }
            else if (token.Value == ")")
            {
                var (start, items) = open.Pop();
                open.Peek().Items.Add(new(script[start..(token.Index + 1)], items));
            }
            else
            {
                open.Peek().Items.Add(new(token.Value, []));
            }
        }

        return open.Pop().Items;
    }

    /// <summary>Reads a constant such as <c>(u32.const 42)</c>.</summary>
    internal WitValue ToValue(WitType type)
    {
        var parts = Items[1..];
        switch (type.Kind)
        {
            case WitKind.Bool:
                return parts[0].Text == "true";
            case WitKind.String:
                return parts[0].Unquoted;
            case WitKind.List when type.IsBytes:
                return WitValue.Bytes(
                    parts
                        .Select(part => (byte)part.ToValue(type.Items[0]!).U32)
                        .ToArray()
                        .AsMemory()
                );
            case WitKind.List:
                return WitValue.List([.. parts.Select(part => part.ToValue(type.Items[0]!))]);
            case WitKind.Tuple:
                return WitValue.Record([
                    .. parts.Select((part, index) => part.ToValue(type.Items[index]!)),
                ]);
            case WitKind.Record:
                return WitValue.Record([
                    .. parts.Select(
                        (field, index) => new Form("", field.Items[2..]).ToValue(type.Items[index]!)
                    ),
                ]);
            case WitKind.Variant or WitKind.Enum:
                var chosen = Array.IndexOf(type.Names, parts[0].Unquoted);
                return WitValue.Variant(
                    chosen,
                    parts is [_, var payload] ? payload.ToValue(type.Items[chosen]!) : default
                );
            default:
                var number = parts[0].Text.Replace("_", "", StringComparison.Ordinal);
                var bits = number is ['0', 'x', ..]
                    ? Convert.ToInt64(number, 16)
                    : long.Parse(number, CultureInfo.InvariantCulture);
                return WitValue.Number(type.Kind, (ulong)bits);
        }
    }

    [GeneratedRegex(
        """\(;.*?;\)|;;[^\n]*|("(?:\\.|[^"\\])*"|[()]|[^\s()]+)""",
        RegexOptions.Singleline
    )]
    private static partial Regex Tokens();
}
