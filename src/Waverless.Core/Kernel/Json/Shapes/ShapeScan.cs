using System.Text;

namespace Waverless.Serialization;

/// <summary>Compares the names in JSON with a shape in one pass, without allocations.</summary>
/// <remarks>
/// The scan only spares most values the exact search of <see cref="Misfit"/>. It does not validate the JSON,
/// and leaves everything unusual to that search.
/// </remarks>
internal ref struct ShapeScan
{
    private const int DepthMax = 64;
    private const int MaskBits = 64;

    private readonly ReadOnlySpan<byte> _json;
    private int _at;
    private bool _hasUnknown;

    private ShapeScan(ReadOnlySpan<byte> json) => _json = json;

    public static ScanResult Run(ReadOnlySpan<byte> json, ValueShape shape)
    {
        var scan = new ShapeScan(json);
        if (!scan.TryValue(shape, 0))
        {
            return ScanResult.Undecided;
        }

        return scan._hasUnknown ? ScanResult.HasUnknown : ScanResult.Exact;
    }

    /// <summary>Skips whitespace, and returns the next byte. 0 at the end.</summary>
    private byte Peek()
    {
        while (_at < _json.Length && _json[_at] <= ' ')
        {
            _at++;
        }

        return _at < _json.Length ? _json[_at] : default;
    }

    private bool TryTake(char expected)
    {
        var isNext = Peek() == expected;
        _at += isNext ? 1 : 0;
        return isNext;
    }

    private bool TryValue(ValueShape? shape, int depth)
    {
        switch (Peek())
        {
            case (byte)'{' when shape is { IsObject: true }:
                return depth < DepthMax && TryObject(shape, depth + 1);
            case (byte)'{':
                return depth < DepthMax && TryDictionary(shape?.ValueOfMember, depth + 1);
            case (byte)'[':
                return depth < DepthMax && TryArray(shape?.Item, depth + 1);
            case (byte)'"':
                // The text can be the former name of an enum's member.
                return shape is not { Former.Length: > 0 } && TryText(out _);
            default:
                return TryLiteral();
        }
    }

    private bool TryLiteral()
    {
        var start = _at;
        while (
            _at < _json.Length
            && _json[_at] is > (byte)' ' and not ((byte)',' or (byte)'}' or (byte)']' or (byte)'/')
        )
        {
            _at++;
        }

        return _at > start;
    }

    /// <summary>Reads a string, and returns its bytes without decoding them.</summary>
    private bool TryText(out ReadOnlySpan<byte> text)
    {
        text = default;
        if (!TryTake('"'))
        {
            return false;
        }

        var start = _at;
        while (
            _at < _json.Length
            && _json[_at..].IndexOfAny((byte)'"', (byte)'\\') is >= 0 and var next
        )
        {
            _at += next + 1;
            if (_json[_at - 1] == '"')
            {
                text = _json[start..(_at - 1)];
                return true;
            }

            _at++;
        }

        return false;
    }

    private bool TryArray(ValueShape? item, int depth)
    {
        _at++;
        if (TryTake(']'))
        {
            return true;
        }

        while (TryValue(item, depth))
        {
            if (!TryTake(','))
            {
                return TryTake(']');
            }
        }

        return false;
    }

    private bool TryDictionary(ValueShape? value, int depth)
    {
        _at++;
        if (TryTake('}'))
        {
            return true;
        }

        while (TryText(out _) && TryTake(':') && TryValue(value, depth))
        {
            if (!TryTake(','))
            {
                return TryTake('}');
            }
        }

        return false;
    }

    private bool TryObject(ValueShape shape, int depth)
    {
        _at++;
        if (TryTake('}'))
        {
            return true;
        }

        var given = 0UL;
        var hasUnknown = false;
        var index = -1;
        var isFirst = true;
        do
        {
            if (!TryText(out var name) || !TryTake(':'))
            {
                return false;
            }

            if (shape.Discriminator is { } discriminator && Ascii.Equals(name, discriminator))
            {
                if (!isFirst || ReadSubtype(shape) is not { } subtype)
                {
                    return false;
                }

                shape = subtype;
                isFirst = false;
                continue;
            }

            isFirst = false;
            index = IndexOf(shape, name, index + 1);
            if (
                index < 0
                && (shape.Former.Length > 0 || !Ascii.IsValid(name) || name.Contains((byte)'\\'))
            )
            {
                return false;
            }

            given |= index is >= 0 and < MaskBits ? 1UL << index : 0;
            hasUnknown |= index < 0 && !shape.IsOpen && name is not [(byte)'$', ..];
            if (!TryValue(index < 0 ? null : shape.Members[index].Value, depth))
            {
                return false;
            }
        } while (TryTake(','));

        _hasUnknown |= hasUnknown;
        return TryTake('}') && (!hasUnknown || HasAllNeeded(shape, given));
    }

    private ValueShape? ReadSubtype(ValueShape shape)
    {
        var isText = Peek() == '"';
        var start = _at;
        var text = default(ReadOnlySpan<byte>);
        if (isText ? !TryText(out text) : !TryLiteral())
        {
            return null;
        }

        foreach (var (own, subtype) in shape.Subtypes)
        {
            if (Ascii.Equals(isText ? text : _json[start.._at], own))
            {
                return subtype;
            }
        }

        return null;
    }

    private static int IndexOf(ValueShape shape, ReadOnlySpan<byte> name, int expected)
    {
        var members = shape.Members;
        if (expected < members.Length && name.SequenceEqual(members[expected].Utf8Name))
        {
            return expected;
        }

        var ignoresCase = shape.Contract.Options.PropertyNameCaseInsensitive;
        for (var index = 0; index < members.Length; index++)
        {
            var own = members[index].Utf8Name;
            if (name.SequenceEqual(own) || (ignoresCase && Ascii.EqualsIgnoreCase(name, own)))
            {
                return index;
            }
        }

        return -1;
    }

    private static bool HasAllNeeded(ValueShape shape, ulong given)
    {
        for (var index = 0; index < shape.Members.Length; index++)
        {
            if (
                shape.Members[index].CanBeNeeded
                && (index >= MaskBits || ((given >> index) & 1) == 0)
            )
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>The result of a <see cref="ShapeScan"/>.</summary>
internal enum ScanResult
{
    /// <summary>The JSON has only members that the shape reads.</summary>
    Exact,

    /// <summary>The JSON has unknown members, but fits the shape.</summary>
    HasUnknown,

    /// <summary>The JSON may have former names, or may not fit.</summary>
    Undecided,
}
