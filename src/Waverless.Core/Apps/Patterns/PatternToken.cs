namespace Waverless.Apps;

/// <summary>A literal or placeholder of a key pattern.</summary>
internal readonly record struct PatternToken(PatternTokenKind Kind, byte[] Literal)
{
    /// <summary>
    /// Number of ASCII letters, digits and hyphens at the start of <see cref="Literal"/>. The
    /// placeholder <c>{}</c> matches the same characters.
    /// </summary>
    public int SegmentPrefixLength { get; } = CountSegmentPrefix(Literal);

    public static PatternToken Segment { get; } = new(PatternTokenKind.Segment, []);

    public static PatternToken Rest { get; } = new(PatternTokenKind.Rest, []);

    public static bool IsSegmentByte(byte value) =>
        char.IsAsciiLetterOrDigit((char)value) || value == (byte)'-';

    private static int CountSegmentPrefix(byte[] literal)
    {
        var count = 0;
        while (count < literal.Length && IsSegmentByte(literal[count]))
        {
            count++;
        }

        return count;
    }
}
