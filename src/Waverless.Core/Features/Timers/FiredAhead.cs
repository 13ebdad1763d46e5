namespace Waverless.Timers;

/// <summary>
/// A period for which a timer has already fired because the clock was ahead. The timer does not repeat
/// the occurrences in this period.
/// </summary>
/// <param name="FromMs">The first occurrence in the period, in Unix milliseconds.</param>
/// <param name="UntilMs">The first occurrence after the period, in Unix milliseconds.</param>
internal readonly record struct FiredAhead(long FromMs, long UntilMs);
