using System.Text;
using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components;

/// <summary>Creates random types, both for the host and in the text format, and values of them.</summary>
internal sealed class RandomTypes(Random random, WitInterface wit)
{
    private int _count;

    /// <summary>Declarations of the types for an instance type.</summary>
    internal StringBuilder Text { get; } = new();

    internal static string Describe(WitType? type, WitValue value) =>
        type?.Kind switch
        {
            null => "",
            _ when type.IsBytes || type.Kind == WitKind.String => Convert.ToHexString(value.Span),
            WitKind.List or WitKind.Record or WitKind.Tuple => string.Concat(
                value
                    .Items.ToArray()
                    .Select(
                        (item, index) =>
                            $"[{Describe(type.Items[index % type.Items.Length], item)}]"
                    )
            ),
            >= WitKind.Variant and <= WitKind.Result =>
                $"{value.Case}({Describe(type.Items[value.Case], value.Payload)})",
            _ => $"{value.U64:x}",
        };

    /// <summary>Declares a type and returns its name.</summary>
    internal string Declare(int depth)
    {
        var isPrimitive = depth == 0 || random.Next(5) == 0;
        var kind = (WitKind)(
            isPrimitive
                ? random.Next((int)WitKind.List)
                : random.Next((int)WitKind.List, (int)WitKind.Own)
        );
        var count = kind switch
        {
            WitKind.List or WitKind.Option => 1,
            WitKind.Result => 2,
            WitKind.Flags => random.Next(1, 33),
            _ => isPrimitive ? 0 : random.Next(1, 6),
        };
        var items = Enumerable
            .Range(0, count)
            .Select(index => Member(kind, index, depth))
            .ToArray();
        var (word, name) = (kind.ToString().ToLowerInvariant(), $"t{_count++}");
        var members = string.Join(", ", items.Select(item => item.Wit));
        var hasNames = kind is WitKind.Record or WitKind.Variant or WitKind.Enum or WitKind.Flags;
        wit.Type(
            name,
            isPrimitive ? word
                : hasNames ? $"{word} {{{members}}}"
                : $"{word}<{members}>"
        );
        var text = isPrimitive
            ? word
            : $"({word} {string.Join(' ', items.Select(item => item.Wat))})";
        Text.AppendLine(
            null,
            $"(type $d{name} {text}) (export \"{name}\" (type ${name} (eq $d{name})))"
        );
        return name;
    }

    internal WitValue Create(WitType? type) =>
        type?.Kind switch
        {
            null => default(WitValue),
            WitKind.Bool => random.Next(2) == 0,
            WitKind.Char => random.Next(0xe000, 0x110000),
            _ when type.IsBytes || type.Kind == WitKind.String => string.Concat(
                random.GetItems(["a", "\0", "ä", "€", "𝄞"], random.Next(4))
            ),
            WitKind.List => WitValue.List([
                .. Enumerable.Repeat(type.Items[0], random.Next(4)).Select(Create),
            ]),
            WitKind.Record or WitKind.Tuple => WitValue.Record([.. type.Items.Select(Create)]),
            >= WitKind.Variant
            and <= WitKind.Result when random.Next(type.Items.Length) is var index =>
                WitValue.Variant(index, Create(type.Items[index])),
            WitKind.Flags => random.NextInt64(1L << type.Names.Length),
            _ => WitValue.Number(type.Kind, (ulong)random.NextInt64(long.MinValue, long.MaxValue)),
        };

    private (string Wit, string Wat) Member(WitKind kind, int index, int depth)
    {
        var isEmpty =
            kind is WitKind.Enum or WitKind.Flags
            || (kind is WitKind.Variant or WitKind.Result && random.Next(4) == 0);
        var (name, type) = ($"m{index}", isEmpty ? null : Declare(depth - 1));
        return (kind, type) switch
        {
            (WitKind.Record, _) => ($"{name}: {type}", $"(field \"{name}\" ${type})"),
            (WitKind.Variant, null) => (name, $"(case \"{name}\")"),
            (WitKind.Variant, _) => ($"{name}({type})", $"(case \"{name}\" ${type})"),
            (WitKind.Result, null) => ("_", ""),
            (WitKind.Result, _) when index == 1 => (type, $"(error ${type})"),
            (_, null) => (name, $"\"{name}\""),
            _ => (type, $"${type}"),
        };
    }
}
