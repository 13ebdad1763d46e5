namespace Waverless.Apps;

internal enum PatternTokenKind
{
    /// <summary>Text that matches itself.</summary>
    Literal,

    /// <summary>The placeholder <c>{}</c>.</summary>
    Segment,

    /// <summary>The placeholder <c>{*}</c>, which is always the last token.</summary>
    Rest,
}
