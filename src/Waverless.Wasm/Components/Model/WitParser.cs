namespace Waverless.Wasm.Components.Model;

/// <summary>Parses the types and signatures that the host declares. Never reads text from a guest.</summary>
internal sealed class WitParser(WitInterface scope, string text)
{
    private static readonly string[] Primitives =
        "bool s8 u8 s16 u16 s32 u32 s64 u64 f32 f64 char string".Split();

    private int _position;

    internal WitSignature ReadSignature()
    {
        var isAsync = Accept("async");
        var parameters = new WitType(WitKind.Tuple, [], ReadList("(", ")", ReadParameter));
        var result = Accept("->") ? ReadType() : null;
        return Finish(new WitSignature(parameters, result) { IsAsync = isAsync });
    }

    internal WitType ReadWholeType() => Finish(ReadType());

    private WitType ReadParameter()
    {
        var start = _position;
        ReadName();
        if (!Accept(":"))
        {
            _position = start;
        }

        return ReadType();
    }

    private WitType ReadType() =>
        ReadName() switch
        {
            "list" => new(WitKind.List, [], ReadArguments()),
            "stream" => new(WitKind.Stream, [], ReadArguments()),
            "future" => new(WitKind.Future, [], ReadArguments()),
            "tuple" => new(WitKind.Tuple, [], ReadArguments()),
            "option" => new(WitKind.Option, [], [null, .. ReadArguments()]),
            "result" when !IsNext("<") => new(WitKind.Result, [], [null, null]),
            "result" => new(WitKind.Result, [], [.. ReadArguments().Append(null).Take(2)]),
            "own" => ReadArguments()[0]!,
            "borrow" => new(
                WitKind.Borrow,
                [],
                [],
                ReadArguments()[0]!.Resource ?? throw Expected("a resource")
            ),
            "record" => ReadMembers(WitKind.Record),
            "variant" => ReadMembers(WitKind.Variant),
            "enum" => ReadMembers(WitKind.Enum),
            "flags" => ReadMembers(WitKind.Flags),
            var name when Array.IndexOf(Primitives, name) is >= 0 and var kind => WitType.Primitive(
                (WitKind)kind
            ),
            var name => scope.FindType(name)
                ?? throw Expected($"a declared type instead of '{name}'"),
        };

    private WitType?[] ReadArguments() => ReadList("<", ">", () => Accept("_") ? null : ReadType());

    private WitType ReadMembers(WitKind kind)
    {
        List<string> names = [];
        var items = ReadList("{", "}", ReadMember);
        return new WitType(kind, [.. names], items);

        WitType? ReadMember()
        {
            names.Add(ReadName());
            return Accept(":") ? ReadType()
                : IsNext("(") ? ReadList("(", ")", ReadType)[0]
                : null;
        }
    }

    private WitType?[] ReadList(string open, string close, Func<WitType?> read)
    {
        List<WitType?> items = Accept(open) ? [] : throw Expected($"'{open}'");
        while (!Accept(close))
        {
            items.Add(read());
            if (!Accept(",") && !IsNext(close))
            {
                throw Expected($"',' or '{close}'");
            }
        }

        return [.. items];
    }

    private string ReadName()
    {
        Accept("%");
        var start = _position;
        while (
            _position < text.Length
            && (char.IsAsciiLetterOrDigit(text[_position]) || text[_position] == '-')
        )
        {
            _position++;
        }

        return _position > start ? text[start.._position] : throw Expected("a name");
    }

    private bool IsNext(string token)
    {
        _position = text.Length - text.AsSpan(_position).TrimStart().Length;
        return text.AsSpan(_position).StartsWith(token, StringComparison.Ordinal);
    }

    private bool Accept(string token)
    {
        var isNext = IsNext(token);
        _position += isNext ? token.Length : 0;
        return isNext;
    }

    private T Finish<T>(T parsed) =>
        text.AsSpan(_position).IsWhiteSpace() ? parsed : throw Expected("the end");

    private FormatException Expected(string what) =>
        new($"{scope.Name}: expected {what} at position {_position} of '{text}'.");
}
