using System.Text;

namespace Waverless.Wasm.Components.Model;

/// <summary>Kinds of value types, numbered as in Wasmtime's <c>wasmtime_component_val_t</c>.</summary>
internal enum WitKind : byte
{
    Bool,
    S8,
    U8,
    S16,
    U16,
    S32,
    U32,
    S64,
    U64,
    F32,
    F64,
    Char,
    String,
    List,
    Record,
    Tuple,
    Variant,
    Enum,
    Option,
    Result,
    Flags,
    Own,
    Borrow,
    Stream,
    Future,
}

/// <summary>A value type of the component model, with its layout in the canonical ABI. Immutable.</summary>
internal sealed class WitType
{
    /// <summary>Number of core values above which the canonical ABI passes a pointer.</summary>
    internal const int FlatMax = 16;

    private static readonly WitType[] Primitives =
    [
        .. Enumerable
            .Range(0, (int)WitKind.List)
            .Select(kind => new WitType((WitKind)kind, [], [])),
    ];

    internal WitType(WitKind kind, string[] names, WitType?[] items, WitResource? resource = null)
    {
        (Kind, Names, Items, Resource) = (kind, names, items, resource);
        Offsets = new int[items.Length];
        if (kind is WitKind.Record or WitKind.Tuple)
        {
            for (var index = 0; index < items.Length; index++)
            {
                var field = items[index]!;
                Offsets[index] = Align(Size, field.Alignment);
                Size = Offsets[index] + field.Size;
                Alignment = Math.Max(Alignment, field.Alignment);
                Flat = Flat.Length > FlatMax ? Flat : Flat + field.Flat;
            }
        }
        else if (kind is >= WitKind.Variant and <= WitKind.Result)
        {
            foreach (var payload in items)
            {
                if (payload is not null)
                {
                    Size = Math.Max(Size, payload.Size);
                    Alignment = Math.Max(Alignment, payload.Alignment);
                    Flat = Join(Flat, payload.Flat);
                }
            }

            // The discriminant takes one byte, because the host declares at most 255 cases.
            ArgumentOutOfRangeException.ThrowIfGreaterThan(items.Length, byte.MaxValue);
            Size += Alignment;
            Flat = "i" + Flat;
        }
        else
        {
            (Size, Flat) = kind switch
            {
                WitKind.Bool or WitKind.S8 or WitKind.U8 => (1, "i"),
                WitKind.S16 or WitKind.U16 => (2, "i"),
                WitKind.S64 or WitKind.U64 => (8, "I"),
                WitKind.F32 => (4, "f"),
                WitKind.F64 => (8, "F"),
                WitKind.String or WitKind.List => (8, "ii"),
                WitKind.Flags when names.Length <= 16 => ((names.Length + 7) / 8, "i"),
                _ => (4, "i"),
            };
            Alignment = Size / Flat.Length;
        }

        Size = Align(Size, Alignment);
        IsBytes = kind is WitKind.List or WitKind.Stream && items[0]?.Kind == WitKind.U8;
    }

    internal WitKind Kind { get; }

    /// <summary>Names of the fields, cases or flags.</summary>
    internal string[] Names { get; }

    /// <summary>Types of the element, the fields or the cases. Null for a case without a payload.</summary>
    internal WitType?[] Items { get; }

    /// <summary>Resource of a handle. Null for other types.</summary>
    internal WitResource? Resource { get; }

    internal bool IsBytes { get; }

    internal int Size { get; }

    /// <summary>Alignment in memory, which is also the offset of a case's payload.</summary>
    internal int Alignment { get; } = 1;

    /// <summary>Offsets of the fields in memory.</summary>
    internal int[] Offsets { get; }

    /// <summary>Core types when passed as parameters: i for i32, I for i64, f for f32, F for f64.</summary>
    /// <remarks>Incomplete if there are more than <see cref="FlatMax"/>.</remarks>
    internal string Flat { get; } = "";

    internal static WitType Primitive(WitKind kind) => Primitives[(int)kind];

    /// <summary>Returns the fields of a record or tuple that the host has created.</summary>
    internal ReadOnlySpan<WitValue> FieldsOf(scoped in WitValue value) =>
        value.Case < 0 && value.Items.Length == Items.Length ? value.Items : throw Mismatch();

    /// <summary>Returns the payload type of a case that the host has created. Null if it has none.</summary>
    internal WitType? PayloadOf(in WitValue value) =>
        (uint)value.Case < Items.Length ? Items[value.Case] : throw Mismatch();

    /// <summary>Returns the bits of a bool, number, char or flags that the host has created.</summary>
    internal ulong BitsOf(in WitValue value) =>
        value is { Case: < 0, Target: null } && (Kind != WitKind.Char || Rune.IsValid(value.U32))
            ? WitValue.Number(Kind, value.U64).U64
            : throw Mismatch();

    private InvalidOperationException Mismatch() =>
        new($"The host's value is not the declared {Kind}.");

    private static int Align(int offset, int alignment) => (offset + alignment - 1) & -alignment;

    private static string Join(string first, string second)
    {
        var joined = (first.Length > second.Length ? first : second).ToCharArray();
        for (var index = 0; index < Math.Min(first.Length, second.Length); index++)
        {
            if (first[index] != second[index])
            {
                joined[index] =
                    char.IsLower(first[index]) && char.IsLower(second[index]) ? 'i' : 'I';
            }
        }

        return new string(joined);
    }
}
