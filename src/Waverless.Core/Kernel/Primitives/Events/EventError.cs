namespace Waverless.Events;

/// <summary>The error of one failed attempt to run an event.</summary>
/// <param name="Attempt">Number of the attempt, starting at 1. 0 if the event never ran.</param>
/// <param name="TimeMs">Time of the failure in Unix milliseconds.</param>
/// <param name="Class">Class of the failure.</param>
/// <param name="Text">Description of the failure, truncated to 1,024 characters.</param>
public readonly record struct EventError(int Attempt, long TimeMs, ErrorClass Class, string Text)
{
    /// <summary>Maximum length of the stored text in characters.</summary>
    internal const int TextCharsMax = 1_024;
}
