namespace Waverless.Entities.Queries;

/// <summary>Comparisons that an index supports.</summary>
internal enum Comparison
{
    /// <summary>The values are equal.</summary>
    Equal,

    /// <summary>The property is less than the given value.</summary>
    Less,

    /// <summary>The property is less than or equal to the given value.</summary>
    AtMost,

    /// <summary>The property is greater than the given value.</summary>
    Greater,

    /// <summary>The property is greater than or equal to the given value.</summary>
    AtLeast,

    /// <summary>The property begins with the given text.</summary>
    StartsWith,
}
