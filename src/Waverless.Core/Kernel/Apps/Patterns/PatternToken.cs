namespace Waverless.Apps;

/// <summary>A literal or placeholder of a key pattern.</summary>
internal readonly record struct PatternToken(PatternTokenKind Kind, byte[] Literal)
{
    /// <summary>
    /// Number of characters at the start of <see cref="Literal"/> that the placeholder <c>{}</c>
    /// could also match: ASCII letters, digits and hyphens. For example, the number is 2 for
    /// <c>v1_log</c>.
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
