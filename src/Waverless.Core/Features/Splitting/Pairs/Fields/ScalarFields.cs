using System.Globalization;
using System.Numerics;

namespace Waverless.Splitting.Pairs;

/// <summary>A number, in the invariant culture.</summary>
internal sealed class NumberField<T>(NumberStyles styles) : PairField<T>
    where T : struct, INumberBase<T>
{
    private const int BytesMax = 64;

    public override void Write(T value, PooledList<byte> into)
    {
        value.TryFormat(
            into.GetSpan(BytesMax),
            out var count,
            default,
            CultureInfo.InvariantCulture
        );
        into.Advance(count);
    }

    public override T Read(ReadOnlySpan<byte> text) =>
        T.Parse(text, styles, CultureInfo.InvariantCulture);
}

/// <summary>A value that stands for a string, such as a date or the name of an enum's member.</summary>
internal sealed class NamedField<T>(TextField text, Func<T, string?> format, Func<string?, T> parse)
    : PairField<T>
{
    public override void Write(T value, PooledList<byte> into) => text.Write(format(value), into);

    public override T Read(ReadOnlySpan<byte> name) => parse(text.Read(name));
}

/// <summary>A nullable value, which is <c>null</c> if it is missing.</summary>
internal sealed class NullableField<T>(PairField<T> present) : PairField<T?>
    where T : struct
{
    public override void Write(T? value, PooledList<byte> into)
    {
        if (value is { } given)
        {
            present.Write(given, into);
        }
        else
        {
            into.AddRange("null"u8);
        }
    }

    public override T? Read(ReadOnlySpan<byte> text) =>
        text.SequenceEqual("null"u8) ? null : present.Read(text);
}

/// <summary>A key whose type has several forms of one value.</summary>
internal sealed class NormalField<T>(PairField<T> plain, Func<T, T> normalize) : PairField<T>
{
    public override void Write(T value, PooledList<byte> into) =>
        plain.Write(normalize(value), into);

    public override T Read(ReadOnlySpan<byte> text) => plain.Read(text);
}
