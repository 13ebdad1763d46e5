namespace Waverless.Transport.Protocol;

/// <summary>
/// Reads the fields of a protobuf header one by one, in any order. Never throws: invalid data sets
/// <see cref="IsMalformed"/> and ends the iteration.
/// </summary>
internal ref struct HeaderReader(ReadOnlySpan<byte> header)
{
    public const uint VarintType = 0;
    public const uint Fixed64Type = 1;
    public const uint BytesType = 2;
    public const uint Fixed32Type = 5;
    private const int VarintBytesMax = 10;

    private ReadOnlySpan<byte> _remaining = header;

    public bool IsMalformed { get; private set; }

    /// <summary>Value of the current field if it is a number.</summary>
    public ulong Number { get; private set; }

    /// <summary>Value of the current field if it is bytes or text.</summary>
    public ReadOnlySpan<byte> Bytes { get; private set; }

    /// <summary>Whether the current field is bytes or text.</summary>
    public bool IsBytes { get; private set; }

    /// <summary>Moves to the next field and returns its number. 0 if there is none.</summary>
    public int Next()
    {
        if (_remaining.IsEmpty || !TryVarint(out var tag))
        {
            return 0;
        }

        var field = tag >> 3;
        IsBytes = (tag & 7) == BytesType;
        Bytes = default;
        Number = 0;
        var isRead =
            field is > 0 and <= 0x1FFFFFFF
            && (tag & 7) switch
            {
                VarintType => TryNumber(),
                Fixed64Type => TrySkip(sizeof(ulong)),
                Fixed32Type => TrySkip(sizeof(uint)),
                BytesType => TryBytes(),
                _ => false,
            };
        IsMalformed |= !isRead;
        return isRead ? (int)field : 0;
    }

    private bool TryNumber()
    {
        var isRead = TryVarint(out var value);
        Number = value;
        return isRead;
    }

    private bool TryBytes()
    {
        if (!TryVarint(out var length) || length > (ulong)_remaining.Length)
        {
            return false;
        }

        Bytes = _remaining[..(int)length];
        _remaining = _remaining[(int)length..];
        return true;
    }

    private bool TrySkip(int length)
    {
        if (_remaining.Length < length)
        {
            return false;
        }

        _remaining = _remaining[length..];
        return true;
    }

    private bool TryVarint(out ulong value)
    {
        value = 0;
        for (var index = 0; index < VarintBytesMax && index < _remaining.Length; index++)
        {
            value |= (ulong)(_remaining[index] & 0x7F) << (7 * index);
            if (_remaining[index] < 0x80)
            {
                _remaining = _remaining[(index + 1)..];
                return true;
            }
        }

        IsMalformed = true;
        return false;
    }
}
